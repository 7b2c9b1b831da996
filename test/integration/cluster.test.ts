// @slow

import { expect } from 'chai';
import { idOf } from '../support/ids.js';
import { type List, NodeProcess } from '../support/node-process.js';

const POLL_MS = 50;
const MAX_POLLS = 2_000;

/** Resolves when the condition holds for the list of each process. */
async function agree(members: readonly NodeProcess[], isTrue: (list: List) => boolean): Promise<void> {
  for (const member of members)
    for (let polls = 0; !isTrue(await member.list()); polls++) {
      if (polls === MAX_POLLS) expect.fail(`${isTrue} does not hold`);
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
}

describe('a cluster of five processes', () => {
  const members: NodeProcess[] = [];
  const start = async () => {
    const member = await NodeProcess.start(members.slice(0, 1).map(({ contact }) => contact));
    members.push(member);
    await member.joinCluster();
    return member;
  };
  /** Removes the last member from `members`. */
  const take = () => members.pop() as NodeProcess;

  before(async () => {
    for (let i = 0; i < 5; i++) await start();
  });

  after(() => Promise.all(members.map((member) => member.kill())));

  it('agrees on its members and registrations', async () => {
    await members[4]?.register({ id: idOf('printer') });
    await agree(members, ({ registered }) => registered.includes(idOf('printer')));
    // A member that has stalled is a suspect until it refutes that.
    await agree(members, ({ states }) => Object.values(states).join() === Array(5).fill('alive').join());
  });

  it('declares a killed process dead, and drops its registrations', async () => {
    const killed = take();
    await killed.kill();
    await agree(members, ({ states }) => states[killed.contact.id] === 'dead');
    const lists = await Promise.all(members.map((member) => member.list()));
    expect(lists.flatMap(({ registered }) => registered)).to.deep.equal([]);
  });

  it('declares a paused process dead, and alive again when it resumes', async () => {
    const frozen = members[3] as NodeProcess;
    const isIn = (state: string) => (list: List) => list.states[frozen.contact.id] === state;
    frozen.freeze();
    await agree(members.slice(0, 3), isIn('dead'));
    frozen.thaw();
    await agree(members, isIn('alive'));
  });

  it('lists a member that closes as left', async () => {
    const closing = take();
    await closing.close();
    await agree(members, ({ states }) => states[closing.contact.id] === 'left');
    await closing.kill();
  });

  it('lists a new member as alive', async () => {
    const { contact } = await start();
    await agree(members, ({ states }) => states[contact.id] === 'alive');
  });
});
