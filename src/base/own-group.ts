// Recognizes a node that runs alone on purpose, and so need not ask any other.

interface JoiningNode {
  readonly state: string;
  readonly bootstrap: { explain(): { readonly seeds: readonly { readonly state: string }[] } };
}

/** Whether the node has no peer, and no seed but itself. With `expect`, a node is also `alone` if its seeds fail. */
export function isOwnGroup(node: JoiningNode): boolean {
  return node.state === 'alone' && node.bootstrap.explain().seeds.every(({ state }) => state === 'self');
}
