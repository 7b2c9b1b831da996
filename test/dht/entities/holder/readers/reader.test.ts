import { expect } from 'chai';
import type { ContactId } from '../../../../../src/base/id/contact-id.ts';
import { limits } from '../../../../../src/base/limits.ts';
import type { Ping } from '../../../../../src/base/wire/messages.ts';
import { RemoteReader } from '../../../../../src/dht/entities/holder/readers/reader.ts';
import type { Session } from '../../../../../src/net/session/session.ts';
import { VirtualRuntime } from '../../../../../src/testing/virtual-runtime.ts';
import { encodedNodeOf } from '../../../../support/contacts.ts';

const runtime = new VirtualRuntime();
const deps = {
  alarms: { sleep: async () => {} },
  options: { runtime },
  self: { contact: encodedNodeOf('holder') },
};

/** A reader at the other end of a session, which answers notices or does not. */
function readerOf(backlog: { size: number }, answers: boolean) {
  const notices: (readonly string[])[] = [];
  const closed: string[] = [];
  const request = (make: (requestId: number) => Ping) => {
    notices.push(make(1).changed ?? []);
    return answers ? Promise.resolve() : new Promise(() => {});
  };
  const close = (code: string) => {
    closed.push(code);
    reader.close();
  };
  const session = { linkType: 'memory', pending: { request }, close } as unknown as Session;
  const reader = new RemoteReader(session, backlog, deps);
  const notify = (count: number) => {
    for (let i = 0; i < count; i++) reader.notify(`id-${i}` as ContactId);
  };
  return { notices, closed, notify };
}

describe('the notices to a reader', () => {
  it('share frames, and name each id once', async () => {
    const backlog = { size: 0 };
    const { notices, notify } = readerOf(backlog, true);
    notify(1_000);
    notify(1_000);
    await runtime.advance(1);
    expect([notices.length, notices.flat().length, backlog.size]).to.deep.equal([2, 1_000, 0]);
  });

  it('end its session if they fill the backlog, and spare a reader that has few', () => {
    const backlog = { size: 0 };
    const [deaf, other] = [readerOf(backlog, false), readerOf(backlog, true)];
    deaf.notify(limits.noticesUnsent);
    other.notify(10);
    expect([deaf.closed, other.closed]).to.deep.equal([[], []]);
    deaf.notify(limits.noticesUnsent + 1);
    expect([deaf.closed, other.closed, backlog.size]).to.deep.equal([['SLOW_READER'], [], 10]);
  });
});
