// The k-buckets of one node.

import type { Contact } from 'disgover';
import { useMemo } from 'preact/hooks';
import { KeySpace } from '../key-space/key-space.tsx';
import { bandsAround } from '../key-space/keys.ts';
import { addressesOf, counted } from '../text.ts';
import { goTo, Key, NodeButton } from './parts.tsx';
import { nameOf, SETTINGS, type Session } from './session.ts';

interface Props {
  readonly session: Session;
  readonly id: string;
  readonly contacts: readonly Contact[];
}

export function NodePart({ session, id, contacts }: Props) {
  const { ids, dead } = session;
  const others = useMemo(() => ids.filter((other) => other !== id), [ids, id]);
  const known = new Set<string>(contacts.map((contact) => contact.id));
  const watch = (action: Promise<void>) => action.then(() => goTo('lookup'));
  return (
    <section id="node" tabIndex={-1} aria-label="A node">
      <h2>Inside {nameOf(id)}: its k-buckets</h2>
      <p class="lead">
        A node has one bucket for each stripe below, and keeps the contacts of at most <i>k</i> = {SETTINGS.k}{' '}
        nodes in each. So it knows its neighbours well, and few of the many nodes far away. A node that no
        longer responds to a PING loses its place. {nameOf(id)} {dead.has(id) ? 'is dead. It knew' : 'knows'}{' '}
        {contacts.length} of the other {others.length} nodes.
      </p>
      <div class="controls">
        <select
          aria-label="Node"
          value={id}
          onChange={({ currentTarget }) => session.select(currentTarget.value)}
        >
          {ids.map((one) => (
            <option key={one} value={one}>
              {nameOf(one)}
            </option>
          ))}
        </select>
        <button type="button" disabled={dead.has(id)} onClick={() => watch(session.lookUpAgain(id))}>
          Look up from here
        </button>
        <button
          type="button"
          disabled={dead.has(id) || dead.size === others.length}
          onClick={() => watch(session.killAndLookUp(id))}
        >
          Kill it, and look up again
        </button>
      </div>
      <div class="columns">
        <div>
          <KeySpace
            origin={id}
            originName={nameOf(id)}
            ids={others}
            nameOf={nameOf}
            classOf={(node) => `${known.has(node) ? 'known' : ''} ${dead.has(node) ? 'dead' : ''}`}
            description={`The ${contacts.length} contacts of ${nameOf(id)} among all nodes. The table lists them.`}
            onSelect={(node) => session.select(node)}
          />
          <ul class="legend">
            <li class="asked">is in a bucket</li>
            <li>Each stripe is the range of one bucket.</li>
          </ul>
        </div>
        <Buckets session={session} id={id} contacts={contacts} />
      </div>
    </section>
  );
}

function Buckets({ session, id, contacts }: Props) {
  const byId = new Map<string, Contact>(contacts.map((contact) => [contact.id, contact]));
  return (
    <table class="buckets">
      <thead>
        <tr>
          <th>id, in base64</th>
          <th>data</th>
          <th>transport</th>
        </tr>
      </thead>
      {bandsAround(id, [...byId.keys()]).map(({ sharedBits, ids }) => (
        <tbody key={sharedBits}>
          <tr>
            <th colSpan={3} scope="rowgroup">
              {counted(sharedBits, 'bit')} shared with <Key id={id} shared={sharedBits} />
            </th>
          </tr>
          {ids.map((one) => (
            <tr key={one}>
              <td>
                <NodeButton id={one} session={session} /> <span class="id">{one}</span>
              </td>
              <td class="id">{JSON.stringify(byId.get(one)?.data)}</td>
              <td class="id">{addressesOf(byId.get(one)?.transport).join(', ')}</td>
            </tr>
          ))}
        </tbody>
      ))}
    </table>
  );
}
