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
            <NodeButton id={reader} session={session} />: “<bdi>{visible(name)}</bdi> has changed.”
          </li>
        ))}
      </ul>
      <p>
        {notices.length > 0
          ? 'A holder remembers whom it has answered, and tells each reader once, with a PING. The reader stops using its cached result, so its next find asks again.'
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
