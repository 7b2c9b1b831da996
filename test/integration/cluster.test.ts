import { expect } from 'chai';
import { idOf } from '../support/ids.js';
import { type List, NodeProcess } from '../support/node-process.js';

const POLL_MS = 50;

/** Resolves once it is true of the list of each process. */
async function agree(members: readonly NodeProcess[], isTrue: (list: List) => boolean): Promise<void> {
  for (const member of members)
    while (!isTrue(await member.list())) await new Promise((resolve) => setTimeout(resolve, POLL_MS));
}

describe('the cluster of five processes', () => {
  const members: NodeProcess[] = [];
  const start = async () => {
    const member = await NodeProcess.start(members.slice(0, 1).map(({ contact }) => contact));
    members.push(member);
    await member.joinCluster();
    return member;
  };
  /** Takes a member out of the rest. */
  const take = () => members.pop() as NodeProcess;

  before(async () => {
    for (let i = 0; i < 5; i++) await start();
  });

  after(() => Promise.all(members.map((member) => member.kill())));

  it('has one list', async () => {
    await members[4]?.register({ id: idOf('printer') });
    await agree(members, ({ registered }) => registered.includes(idOf('printer')));
    const lists = await Promise.all(members.map((member) => member.list()));
    for (const { states } of lists) expect(Object.values(states)).to.deep.equal(Array(5).fill('alive'));
  });

  it('loses a killed process, with all that it had registered', async () => {
    const killed = take();
    await killed.kill();
    await agree(members, ({ states }) => states[killed.contact.id] === 'dead');
    const lists = await Promise.all(members.map((member) => member.list()));
    expect(lists.flatMap(({ registered }) => registered)).to.deep.equal([]);
  });

  it('has a process back that stood still', async () => {
    const frozen = members[3] as NodeProcess;
    const isIn = (state: string) => (list: List) => list.states[frozen.contact.id] === state;
    frozen.freeze();
    await agree(members.slice(0, 3), isIn('dead'));
    frozen.thaw();
    await agree(members, isIn('alive'));
  });

  it('hears of a member that closes', async () => {
    const closing = take();
    await closing.close();
    await agree(members, ({ states }) => states[closing.contact.id] === 'left');
    await closing.kill();
  });

  it('takes in another', async () => {
    const { contact } = await start();
    await agree(members, ({ states }) => states[contact.id] === 'alive');
  });
});
