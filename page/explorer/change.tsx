// A change to the network, and the notices that it has caused.

import { visible } from '../text.ts';
import { NodeButton } from './parts.tsx';
import type { Session } from './session.ts';

export function ChangeReport({ session, name }: { readonly session: Session; readonly name: string }) {
  if (session.change === undefined) return null;
  const { cause, notices } = session.change;
  return (
    <div class="change">
      <p>
        <b>{cause}</b>
      </p>
      <ul aria-label="Notices">
        {notices.map(({ holder, reader }, index) => (
          <li key={index}>
            Notice from <NodeButton id={holder} session={session} /> to{' '}
            <NodeButton id={reader} session={session} /> about <bdi>{visible(name)}</bdi>
          </li>
        ))}
      </ul>
      <p>
        {notices.length > 0
          ? 'Each holder that has answered a reader, even too late for its lookup, tells it once, with a PING. The reader stops using its cached result.'
          : 'No notice was sent. A holder tells only the readers that it has answered in the last 35 seconds, and each of them once. A reader that is a holder itself, or has lost its connection to the holder, needs none.'}{' '}
        {session.isOutdated && (
          <button type="button" class="link" onClick={() => session.find(name)}>
            Find it again
          </button>
        )}
      </p>
    </div>
  );
}
