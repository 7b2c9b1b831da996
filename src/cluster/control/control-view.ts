// The state of the control plane at one node, with the cause and the remedy if it is not normal.

import type { ContactId } from '../../id/contact-id.js';
import type { EncodedContact } from '../../wire/contact-codec.js';
import type { ControlHealth, Standing } from './authority.js';
import type { Decisions } from './decisions.js';

/** The control plane, as far as this node knows. */
export interface ControlView {
  /**
   * `none`: there is none, and every node may join. `guest`: this node waits for admission. `refused`: the control
   * plane has refused this node, which keeps asking. `degraded`: no node is admitted at the moment, and everything
   * else works. The fields after `cause` come with `normal` and `degraded`, once the decisions are known.
   */
  readonly state: 'none' | Exclude<Standing['standing'], 'member'> | ControlHealth;
  /** Why the state is `guest`, `refused` or `degraded`, and what mends it. */
  readonly cause?: string;
  /** The id of the cluster, 12 hexadecimal digits. */
  readonly cluster?: string;
  /** The generation of the log, from 1. */
  readonly epoch?: number;
  /** The node that leads the control plane. */
  readonly leader?: ContactId;
  /** The term of the leader. It only grows within an epoch. */
  readonly term?: number;
  /** The member number of this node. */
  readonly member?: number;
  /** Number of admitted nodes. */
  readonly members?: number;
}

export interface ControlFacts {
  readonly own: ContactId;
  readonly decisions: Decisions;
  /** The last answer to this node's request for admission. */
  readonly standing: Standing['standing'];
  /** Whether the member that gave this answer had a leader. Undefined if none has answered. */
  readonly isAnswerLed: boolean | undefined;
  readonly isController: boolean;
  readonly isOpen: boolean;
  /** Living members that are or want to be controllers, this node included. */
  readonly controllers: readonly EncodedContact[];
}

const NO_CONTROLLER =
  'no controller can be reached: start one. If the store and the keys of all controllers are lost, the new controller must be a seed of a member';

export function viewOf(facts: ControlFacts): ControlView {
  const { own, decisions, standing, isController, isOpen, controllers } = facts;
  const { system } = decisions;
  if (standing === 'refused') {
    const cause = `an operator, a rule or a reserved role keeps this node out: see \`disgover control approve ${own}\``;
    return { state: standing, cause };
  }
  const member = decisions.admitted(own)?.member;
  const isOutside = !isController && (system === undefined ? !isOpen : member === undefined);
  if (standing === 'guest' || isOutside) return { state: 'guest', cause: whyWaiting(facts) };
  if (system === undefined && !isController) return { state: 'none' };
  const known = system && {
    ...{ cluster: system.cluster, epoch: system.epoch, term: system.term },
    ...(system.leader && { leader: system.leader }),
    ...(member && { member }),
    members: decisions.size,
  };
  const contacts = controllers.map(({ contact }) => contact);
  if (known && contacts.some(({ control }) => control === 'normal')) return { state: 'normal', ...known };
  const reported = contacts.find(({ cause }) => typeof cause === 'string')?.cause as string | undefined;
  const otherwise =
    contacts.length === 0 ? NO_CONTROLLER : 'no controller has reached the store and leads yet';
  return { state: 'degraded', cause: reported ?? otherwise, ...known };
}

function whyWaiting({ own, isAnswerLed }: ControlFacts): string {
  if (isAnswerLed === undefined)
    return 'no member of a cluster with a control plane has answered: check the seeds, and start a controller';
  return isAnswerLed ? `this node waits for \`disgover control approve ${own}\`` : NO_CONTROLLER;
}
