// A lookup in the key space, step by step.

import type { LookupStep } from 'disgover';
import { KEY_BITS } from '../key-space/keys.ts';
import { LookupDrawing } from '../key-space/lookup-drawing.tsx';
import { counted, visible } from '../text.ts';
import { ChangeReport } from './change.tsx';
import { inline, Key, NodeButton, openNode } from './parts.tsx';
import { FIRST_NAME, nameOf, SETTINGS, type Session, WAIT_SECONDS } from './session.ts';
import type { Lookup } from './worker/network.ts';

interface Props {
  readonly session: Session;
  readonly lookup: Lookup;
}

export function LookupPart({ session }: Pick<Props, 'session'>) {
  const { lookup, status, joined } = session;
  const onSubmit = (event: SubmitEvent) => {
    event.preventDefault();
    const name = new FormData(event.target as HTMLFormElement).get('name') as string;
    if (event.submitter?.id === 'register') void session.register(name);
    else void session.find(name).then(() => session.status ?? showSteps());
  };
  return (
    <section id="lookup" tabIndex={-1} aria-label="A lookup">
      <h2>Finding a name without a central server</h2>
      <p class="lead">
        Every node and every name has a key of {KEY_BITS} bits, and the distance of two keys is their XOR. A
        name’s <i>contact</i> says where it runs, and is kept by the <i>k</i> = {SETTINGS.k} closest nodes. To
        find it, a node asks the closest nodes it knows. They name closer ones, which it asks next, until one
        returns the contact or no closer node is left. That is Kademlia, and it takes two requests:{' '}
        <b>FIND-NODE</b> asks for a contact or for closer nodes, and <b>PING</b> checks that a host is alive.
      </p>
      <form class="controls" onSubmit={onSubmit}>
        <input
          name="name"
          aria-label="Name"
          defaultValue={FIRST_NAME}
          required
          autocapitalize="off"
          size={12}
        />
        <button type="submit" class="main" disabled={!lookup}>
          Find
        </button>
        <button type="submit" id="register" disabled={!lookup}>
          Register
        </button>
        <button type="button" disabled={!lookup} onClick={() => session.wait()}>
          Let {WAIT_SECONDS} seconds pass
        </button>
        <span role="status" class={status?.isFault ? 'fault' : 'note'}>
          {status ? visible(status.text) : 'Try a name of your own. Find it twice to see the cache.'}
        </span>
      </form>
      {lookup === undefined ? (
        <p class="starting">
          {joined} of {SETTINGS.nodes} nodes have joined …
        </p>
      ) : (
        <div class="columns">
          <Drawing session={session} lookup={lookup} />
          <Steps session={session} lookup={lookup} />
        </div>
      )}
    </section>
  );
}

/** On a narrow screen, the steps are below the drawing. */
function showSteps(): void {
  const panel = document.querySelector('#lookup .panel');
  if (panel !== null && panel.getBoundingClientRect().top > 0.75 * innerHeight) panel.scrollIntoView();
}

/** The pressed button is gone, so the keyboard continues at the report. The drawing stays in view above it. */
function showChange(): void {
  const report = document.querySelector('#lookup .change');
  report?.querySelector<HTMLElement>('p > button')?.focus({ preventScroll: true });
  report?.scrollIntoView({ block: 'end' });
}

function Drawing({ session, lookup: { id, name, asker, steps, holders } }: Props) {
  const notices = session.change?.notices ?? [];
  return (
    <div>
      <LookupDrawing
        origin={id}
        originName={visible(name)}
        ids={session.ids}
        nameOf={nameOf}
        asker={asker}
        steps={steps}
        shown={session.shown}
        otherArrows={notices.map(({ holder, reader }, index) => ({
          from: holder,
          to: reader,
          class: 'notice',
          // Holders are neighbours, so further labels would cover this one.
          ...(index === 0 && { label: 'notice' }),
        }))}
        classOf={(node) =>
          `${holders.includes(node) ? 'holder' : ''} ${session.dead.has(node) ? 'dead' : ''}`
        }
        onSelect={(node) => openNode(session, node)}
      />
      <ul class="legend">
        <li class="asker">sends all requests</li>
        <li class="asked">was asked</li>
        <li class="holder">should hold the contact</li>
        <li class="named">named the next one to ask</li>
        {notices.length > 0 && <li class="notice">a holder’s notice to a reader</li>}
        {session.dead.size > 0 && <li>✕ is dead</li>}
        <li>Click a node to look inside.</li>
      </ul>
    </div>
  );
}

function Steps({ session, lookup }: Props) {
  const { shown, isPlaying } = session;
  const { id, name, asker, steps } = lookup;
  const isOver = shown === steps.length;
  return (
    <div class="panel">
      <div class="controls" hidden={steps.length === 0}>
        <button type="button" onClick={() => session.show(isOver ? 0 : shown, !isPlaying)}>
          {isPlaying ? 'Pause' : isOver ? 'Replay' : 'Play'}
        </button>
        <button type="button" aria-disabled={shown === 0} onClick={() => session.show(shown - 1)}>
          Back
        </button>
        <button type="button" aria-disabled={isOver} onClick={() => session.show(shown + 1)}>
          Next
        </button>
        <small>
          step {shown} of {steps.length}
        </small>
      </div>
      {!session.isOutdated && <ChangeReport session={session} name={name} />}
      <p class="step">
        <span>
          <NodeButton id={asker} session={session} /> looks for{' '}
          <b>
            <bdi>{visible(name)}</bdi>
          </b>
        </span>
        <Key id={id} />
      </p>
      <ol aria-label="Steps" aria-live="polite">
        {steps.slice(0, shown).map((step, index) => (
          <li key={step.id} class="step" aria-current={index === shown - 1 ? 'step' : undefined}>
            <span>
              Hop {step.hop}: FIND-NODE to <NodeButton id={step.id} session={session} />
            </span>
            <Key id={step.id} shared={KEY_BITS - step.distanceBits} />
            <small class={step.type === 'failed' ? 'fault' : ''}>{responseOf(step, steps)}</small>
            <small>
              distance &lt; 2<sup>{step.distanceBits}</sup>
            </small>
          </li>
        ))}
      </ol>
      <div class="outcome" role="status">
        {session.isOutdated && <ChangeReport session={session} name={name} />}
        {isOver && !session.isOutdated && (
          <>
            <Outcome session={session} lookup={lookup} /> <Host session={session} lookup={lookup} />
          </>
        )}
      </div>
    </div>
  );
}

function Host({ session, lookup: { name, host, holders } }: Props) {
  if (host === undefined) return null;
  const button = <NodeButton id={host} session={session} />;
  if (session.dead.has(host))
    return (
      <span class="host">
        <b class="fault">Its host {button} is dead.</b> The holder had no connection to it that could break,
        and trusts a host for 30 seconds after it last heard from it. Let them pass.
      </span>
    );
  // A node's own name has no holders, and nobody registers it.
  const isRegistered = holders.length > 0;
  return (
    <>
      <span class="host">
        Its host is {button}. {isRegistered && 'See how the cache learns of a change:'}
      </span>
      {isRegistered && (
        <span class="controls">
          <button type="button" onClick={() => session.changeAddress(name, host).then(showChange)}>
            Change its address
          </button>
          <button
            type="button"
            disabled={session.dead.size === session.ids.length - 1}
            onClick={() => session.kill(host).then(showChange)}
          >
            Kill its host
          </button>
        </span>
      )}
    </>
  );
}

function responseOf(
  { id, type, found, givenUp, named = 0 }: LookupStep,
  steps: readonly LookupStep[],
): string {
  if (type === 'failed') return 'It does not respond.';
  if (found !== undefined) return 'It returns the contact.';
  if (givenUp !== undefined) return 'It has the contact, but has given up its host.';
  const next = steps.filter(({ toldBy }) => toldBy === id).map((step) => nameOf(step.id));
  return `It names ${counted(named, 'node')}${next.length > 0 ? `, among them ${next.join(', ')}` : ''}.`;
}

function Outcome({ session, lookup: { id, asker, steps, found, isCached, holders } }: Props) {
  if (found === undefined && session.dead.has(id))
    return (
      <>
        <b>Not found.</b> That node is dead.
      </>
    );
  if (found === undefined && steps.some(({ givenUp }) => givenUp !== undefined))
    return (
      <>
        <b>Not found.</b> The holders have asked the name’s host, and have given it up.
      </>
    );
  if (found !== undefined && !isCached && steps.at(-1)?.found === undefined)
    return (
      <>
        <b>Found in the end.</b> None of these nodes has the contact, but {nameOf(asker)} has a copy, or gets
        one at its second try.
      </>
    );
  if (found === undefined)
    return (
      <>
        <b>Not found.</b> The closest nodes that {nameOf(asker)} reaches do not have the name.{' '}
        {holders.length > 0
          ? 'Its host is dead, or its holders are. If you let time pass between crashes, holders pass the contact on.'
          : 'Register it, and then find it.'}
      </>
    );
  return (
    <>
      <b>
        {isCached
          ? 'Found in the cache, with no request.'
          : `Found in ${counted(steps.at(-1)?.hop ?? 0, 'hop')}.`}
      </b>{' '}
      {isCached
        ? `${nameOf(asker)} keeps a result until a holder sends a notice or its connection breaks, and for 30 seconds at most.`
        : `That took ${steps.length} of the ${session.ids.length} nodes.`}{' '}
      <span class="id">{inline(found.data)}</span>{' '}
      {isCached && (
        <button type="button" onClick={() => session.lookUpAgain()}>
          Skip the cache
        </button>
      )}
    </>
  );
}
