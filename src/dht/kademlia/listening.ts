// The parts with which a node that listens lets others join. A web page seldom listens, so it loads this file only if it does
// (`listening.browser.ts`).

import { answerFindNode } from './find-node.js';
import { Joiners } from './join/joiners.js';
import { Merger } from './join/merger.js';
import { OwnPort } from './join/own-port.js';
import { PortChecks } from './join/port-checks.js';
import type { Kademlia } from './kademlia.js';
import { LostLinks } from './routing/lost-links.js';

export interface ListeningParts {
  joiners: Joiners;
  ownPort: OwnPort;
  portChecks: PortChecks;
  lostLinks: LostLinks;
  merger: Merger;
}

export async function addListeningParts(client: Kademlia): Promise<void> {
  const node = client as Kademlia & ListeningParts;
  node.joiners = new Joiners(node);
  node.ownPort = new OwnPort(node);
  node.portChecks = new PortChecks(node);
  node.lostLinks = new LostLinks(node);
  node.merger = new Merger(node);
  node.answerFindNode = (request, session) => answerFindNode(request, session, node);
}
