// Decides whether a node's own copy of a write is enough, because there is no other node that should have it.
//
// Having no peers is not enough: a node that is cut off has none either. Nor is the state `alone`, which a node also
// reaches if all of its expected peers fail, or if a source lists nobody yet.

import type { RegistrarDeps } from './deps.ts';

export type WholeGroupDeps = Pick<
  RegistrarDeps,
  'routing' | 'majority' | 'bootstrap' | 'liveness' | 'options' | 'self'
>;

export function isWholeGroup({
  routing,
  majority,
  bootstrap,
  liveness,
  options,
  self,
}: WholeGroupDeps): boolean {
  if (!routing.knowsNobody) return false;
  if (majority.isAlone) return true;
  if (!bootstrap.wasJoined) return !bootstrap.hasOtherSeeds && (options.expected ?? 1) === 1;
  if (self.isClientOnly || bootstrap.isGuest) return false;
  // Nobody has told a node without seeds of a group, so only a peer that may still run counts against it.
  if (!bootstrap.hasOtherSeeds)
    return (
      liveness.nodesLostSince(-Infinity).every((node) => liveness.isGone(node)) &&
      liveness.recentlySilentNodes().length === 0
    );
  return liveness.records
    .all()
    .every(({ node }) => !liveness.isSilentOrGone(node) || liveness.isSurelyGone(node));
}
