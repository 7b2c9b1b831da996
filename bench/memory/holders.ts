// The other nodes of `memory --loop`, in a process of their own: what they do keeps nobody waiting at the node that is measured.

import { serve } from '../lib/child.js';
import { type Contact, Disgover, tcp } from '../lib/disgover.js';

serve(async ({ nodes }: { readonly nodes: number }) => {
  let seed: Contact | undefined;
  for (let i = 0; i < nodes; i++) {
    const node = await Disgover.start({ transport: tcp(), seeds: seed === undefined ? [] : [seed] });
    seed ??= node.contact;
  }
  return seed;
});
