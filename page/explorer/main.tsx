// The explorer: a page that runs a network of real nodes in the browser, and shows Kademlia and arbiters at work.

import { render } from 'preact';
import { useEffect } from 'preact/hooks';
import { ConflictPart } from './conflict-part.tsx';
import { HopsPart } from './hops-part.tsx';
import { LookupPart } from './lookup-part.tsx';
import { NodePart } from './node-part.tsx';
import { SETTINGS, Session } from './session.ts';

/** Elsewhere, the page is the file `explorer.html`. */
const isAtAgent = location.pathname.endsWith('/explorer');

function Explorer({ session }: { readonly session: Session }) {
  return (
    <>
      <header>
        <h1>disgover explorer</h1>
        <small>{SETTINGS.nodes} real nodes, running in this tab</small>
        <nav aria-label="Parts">
          <a href="#lookup">A lookup</a>
          <a href="#node">A node</a>
          <a href="#conflict">A conflict</a>
          <a href="#hops">Hops</a>
          {isAtAgent && <a href="./">Agent’s page →</a>}
        </nav>
      </header>
      <main>
        <LookupPart session={session} />
        {/* The other parts wait, so that they do not delay the first picture. */}
        {session.selected && <OtherParts session={session} selected={session.selected} />}
      </main>
      <footer class="note">
        The nodes are disgover’s own engine, on its memory transport and a simulated clock, which runs only
        while you act. On a server they fill their buckets by themselves; here the page introduces them to
        random nodes. Nothing leaves this tab. Outside this page, <i>k</i> is 20 and <i>alpha</i> is 3 by
        default, so a network of this size needs about one hop.
      </footer>
    </>
  );
}

function OtherParts({
  session,
  selected,
}: {
  readonly session: Session;
  readonly selected: NonNullable<Session['selected']>;
}) {
  useEffect(() => void document.getElementById(location.hash.slice(1))?.scrollIntoView(), []);
  return (
    <>
      <NodePart session={session} {...selected} />
      <ConflictPart />
      <HopsPart />
    </>
  );
}

const draw = () => render(<Explorer session={session} />, document.body);
const session: Session = new Session(draw);
draw();
