// No acknowledged write may be lost or overwritten, in deploys, kills and pauses, and with writes that arrive late.
//
// Clients add unique items to busy rooms all the time. There, the next write would repair what a late one has overwritten.
// So each fault also has a quiet room, whose delayed write arrives last. In the end, new processes read all rooms.

import { chooser } from '../../support/choose.js';
import type { HeldBytes } from '../../support/delaying-proxy.js';
import type { Parameters } from './flags.js';
import { ADDRESSES, count, eventually, type Hosts } from './hosts.js';
import { machineNow } from './journal.js';
import type { Reply } from './list-app.js';
import { withListSite } from './list-site.js';

const BUSY_ROOMS = Array.from({ length: 16 }, (_, i) => `busy-${i}`);
const WRITE_MS = 25;

/** A write of the owner is on its way. `writeAgain` resolves once a later write to the same room is acknowledged. */
type Fault = (hosts: Hosts, owner: string, writeAgain: () => Promise<unknown>) => Promise<unknown>;

const faults: Readonly<Record<string, Fault>> = {
  'writes that time out': (_hosts, _owner, writeAgain) => writeAgain(),
  deploys: (hosts, owner, writeAgain) =>
    hosts.stop(owner, 'shutDown').then(() => Promise.all([hosts.replace([owner]), writeAgain()])),
  kills: (hosts, owner, writeAgain) =>
    hosts.stop(owner, 'kill').then(() => Promise.all([hosts.replace([owner]), writeAgain()])),
  pauses(hosts, owner, writeAgain) {
    const resume = hosts.group.pause(hosts.at(owner));
    return writeAgain().finally(resume);
  },
};

export function writes(driver: 'pg' | 'ioredis', given: Parameters, folder: string) {
  return withListSite(driver, given, folder, async (hosts, proxy) => {
    const choose = chooser(given.seed);
    const acknowledged: { room: string; item: string; index: number }[] = [];
    const played: string[] = [];
    const requests: Promise<unknown>[] = [];
    let sent = 0;

    async function write(host: string, room: string, label = 'item'): Promise<Reply | undefined> {
      const item = `${label}-${sent++}`;
      const reply = await hosts.visit<Reply>(host, `${room}/${item}`, 'POST');
      if (reply) acknowledged.push({ room, item, index: reply.items.length - 1 });
      return reply;
    }

    async function play(fault: Fault): Promise<void> {
      const [room, label] = [`quiet-${played.length}`, `delayed-${played.length}`];
      const { host: owner } = await eventually('a first write', () => write(choose(ADDRESSES), room));
      let held: HeldBytes | undefined;
      void proxy.hold(label).then((bytes) => (held = bytes));
      requests.push(write(owner, room, label));
      const delayed = await eventually('a write to delay', async () => held);
      const others = ADDRESSES.filter((host) => host !== owner);
      await fault(hosts, owner, () => eventually('a later write', () => write(choose(others), room)));
      await delayed.deliver();
      await hosts.untilReady();
    }

    const pick = chooser(given.seed + 1);
    const clients = setInterval(() => requests.push(write(pick(ADDRESSES), pick(BUSY_ROOMS))), WRITE_MS);
    try {
      for (const endAt = machineNow() + 1_000 * (given.seconds ?? 100); machineNow() < endAt; )
        for (const [kind, fault] of Object.entries(faults)) {
          await play(fault);
          played.push(kind);
        }
    } finally {
      clearInterval(clients);
    }
    await Promise.all(requests);

    await hosts.replace(ADDRESSES);
    await hosts.untilReady();
    const stored = new Map<string, readonly string[]>();
    for (const room of new Set(acknowledged.map(({ room }) => room)))
      stored.set(
        room,
        (await eventually('a last read', () => hosts.visit<Reply>(choose(ADDRESSES), room))).items,
      );
    const lost = acknowledged.filter(({ room, item, index }) => stored.get(room)?.[index] !== item);
    const items = [...stored.values()].flat().filter((item) => !item.startsWith('left '));
    return {
      figures: [
        ...Object.keys(faults).map((kind) => count(kind, played.filter((one) => one === kind).length)),
        count('acknowledged writes', acknowledged.length),
        count('failed ones, also at hosts that were down', sent - acknowledged.length),
        { ...count('acknowledged writes that are lost or overwritten', lost.length), most: 0 },
        { ...count('writes that are saved twice', items.length - new Set(items).size), most: 0 },
      ],
    };
  });
}
