// Whether a node should get traffic, and whether a deploy may go on to the next one.

import type { Engine } from './engine.js';

export interface Readiness<Name extends string = 'joining' | 'belowQuorum' | 'young' | 'closed'> {
  readonly isReady: boolean;
  /** Why it is not ready. Compare the names; the messages are for people. */
  readonly reasons: readonly { readonly name: Name; readonly message: string }[];
}

export function readinessOf(engine: Engine, isClosed: boolean): Readiness {
  const messages = isClosed
    ? { closed: 'the node is closed' }
    : {
        joining: whyJoining(engine),
        belowQuorum: engine.groupSize.checkQuorum(),
        young: engine.self.isClientOnly ? engine.books?.whyGroupIsYoung() : whyYoung(engine),
      };
  const reasons = Object.entries(messages).flatMap(([name, message]) => (message ? { name, message } : []));
  return { isReady: reasons.length === 0, reasons } as Readiness;
}

function whyYoung({ ledger, reachability }: Engine): string | undefined {
  return ledger?.isYoung === false ? reachability?.whyUnchecked : ledger?.whyYoung();
}

function whyJoining({ routing, bootstrap, majority, groupSize, options }: Engine): string | undefined {
  routing.checkConnection();
  if (bootstrap.state !== 'joined' && !majority.isAlone)
    return `this node is ${bootstrap.state}: see bootstrap.explain()`;
  if (groupSize.isForming) return `this node has not met more than half of expect: ${options.expected} yet`;
  return undefined;
}
