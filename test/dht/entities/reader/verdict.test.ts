import { expect } from 'chai';
import { asConfirmed, type Copy, unconfirmedCopy } from '../../../../src/dht/entities/contacts/copy.ts';
import {
  type Findings,
  type HolderCounts,
  type SearchContext,
  verdictOf,
} from '../../../../src/dht/entities/reader/verdict.ts';
import { hostedAt } from '../../../support/asked-hosts.ts';

const living = asConfirmed(unconfirmedCopy(hostedAt('host'), Infinity), 0);
const silent: Copy = { ...living, silent: 'host' };

type Given = Partial<Omit<Findings, 'holders'> & HolderCounts & SearchContext>;

/** By default, three settled holders have denied the id. */
function outcomeOf(given: Given): string {
  const holders = {
    count: 3,
    unanswered: 0,
    replaced: 0,
    withSilentCopy: 0,
    joiningOrClosing: 0,
    ...given,
  };
  const flags = {
    isSet: false,
    hasUnsearchedSide: false,
    hasSeenEndedCopy: false,
    hasUnconfirmedHandoff: false,
    hasSilentCopy: false,
    isAlone: false,
  };
  const context = {
    alive: false,
    confirmsEveryCopy: false,
    hasRetriedForLostHolders: false,
    mayAskMajority: true,
    hasTimeToRetry: true,
  };
  const findings = {
    value: undefined,
    ending: 'complete',
    ...flags,
    ...given,
    holders: () => [holders],
  } as const;
  const verdict = verdictOf(findings, { ...context, ...given });
  return verdict.type === 'again' ? `again: ${verdict.retryKind}` : verdict.type;
}

describe('the verdict of a find', () => {
  const cases: [when: string, given: Given, outcome: string][] = [
    ['all holders deny', {}, 'absent'],
    ['one holder has a confirmed contact', { value: living, unanswered: 2 }, 'found'],
    ['most holders have the copy of a silent host', { value: silent, withSilentCopy: 2 }, 'found'],
    ['the host is silent, and a living one is wanted', { value: silent, alive: true }, 'absent'],
    ['one holder of three is silent', { unanswered: 1 }, 'absent'],
    ['most holders are silent', { unanswered: 2 }, 'askMajority'],
    ['most holders are silent on the larger side', { unanswered: 2, hasMajority: true }, 'absent'],
    ['most holders are silent on the smaller side', { unanswered: 2, hasMajority: false }, 'unknown'],
    ['most of k holders are silent', { unanswered: 2, mayAskMajority: false }, 'unknown'],
    ['all holders are silent, also on the larger side', { unanswered: 3, hasMajority: true }, 'unknown'],
    [
      'a silent holder may complete the half that has a copy',
      { unanswered: 1, withSilentCopy: 1 },
      'unknown',
    ],
    ['one holder of three is joining', { joiningOrClosing: 1 }, 'absent'],
    [
      'a joining holder may yet get the copy of a silent host',
      { joiningOrClosing: 1, hasSilentCopy: true },
      'again: later',
    ],
    ['most holders are joining or closing', { joiningOrClosing: 2 }, 'again: later'],
    [
      'the only holder that answers is joining',
      { joiningOrClosing: 1, unanswered: 2, hasMajority: true },
      'again: later',
    ],
    ['most holders have left during the search', { replaced: 2 }, 'again: replaced'],
    [
      'this node holds a set, and all nodes that it asked have just closed',
      { value: living, isSet: true, ending: 'unanswered', unanswered: 2, haveAllLeft: true },
      'again: replaced',
    ],
    ['holders have left again', { replaced: 2, hasRetriedForLostHolders: true }, 'absent'],
    [
      'a holder has left that may have had the copy of a silent host',
      { replaced: 1, withSilentCopy: 1 },
      'again: replaced',
    ],
    ['holders still change when the time is up', { joiningOrClosing: 2, hasTimeToRetry: false }, 'unknown'],
    ['a holder was handed the copy of a silent host', { hasUnconfirmedHandoff: true }, 'unknown'],
    ['such a copy is not wanted', { hasUnconfirmedHandoff: true, alive: true }, 'absent'],
    ["a holder's best copy has ended", { hasSeenEndedCopy: true }, 'again: confirming'],
    [
      'holders have confirmed all other copies',
      { hasSeenEndedCopy: true, confirmsEveryCopy: true },
      'absent',
    ],
    ['no bridge or gateway has searched', { hasUnsearchedSide: true }, 'unknown'],
    ['the requests are used up', { ending: 'outOfRequests' }, 'unknown'],
    ['answers still arrive when the time is up', { ending: 'timedOut' }, 'unknown'],
    ['no node answers', { ending: 'unanswered' }, 'unknown'],
    ['the node is a group of one', { ending: 'unanswered', isAlone: true }, 'absent'],
  ];
  for (const [when, given, outcome] of cases)
    it(`is "${outcome}" if ${when}`, () => expect(outcomeOf(given)).to.equal(outcome));
});
