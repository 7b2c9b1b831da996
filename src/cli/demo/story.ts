// The guided tour of the demo: the four uses of the library, and then five agents.

import type { Contact } from '../../index.ts';
import type { DemoProcess } from './demo-process.ts';
import { DemoServer } from './demo-server.ts';
import { Scene } from './scene.ts';
import type { Stage } from './stage.ts';
import { showActors } from './uses/actors.ts';
import { showFailover } from './uses/failover.ts';
import { showHops } from './uses/hops.ts';
import { showNames } from './uses/names.ts';

export const names = ['oslo', 'lima', 'cairo', 'quito', 'delhi'] as const;
export type Cast = Readonly<Record<(typeof names)[number], DemoProcess>>;

const MAIL = '10.0.7.11:25';
const DATABASE = '10.0.7.12:5432';
const SHOP = { primary: '10.0.7.13:443', standby: '10.0.7.14:443' };

/** Runs the chapters. Each one with agents builds on the state that the previous ones have left. */
export async function runStory(cast: Cast, stage: Stage, hasFailures: boolean): Promise<void> {
  for (const show of [showFailover, showActors, showNames, showHops]) await show(stage);
  const scene = new Scene(
    names.map((name) => cast[name]),
    stage,
  );
  for (const chapter of [agents, ...(hasFailures ? [crash, comeback, failover] : [])])
    await chapter(cast, stage, scene);
}

async function agents({ oslo, lima, cairo, quito, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'Agents: for programs in any language',
    'The nodes above used only the library. An agent is an optional process with HTTP, DNS and a web',
    'page. Five agents meet, register two names and a service of three workers, and answer for all.',
  );
  await scene.starts(oslo);
  await scene.joins(lima, oslo);
  await scene.joins(cairo, oslo);
  await scene.joins(quito, lima);
  await scene.joins(delhi, cairo);
  await scene.registers(lima, 'mail.example', { address: MAIL }, `is ${MAIL}`);
  await scene.registers(lima, 'db.example', { address: DATABASE }, `is ${DATABASE}`);
  await scene.asks(delhi, 'db.example', withAddress(DATABASE));
  await scene.resolves(delhi, 'db.example', DATABASE);
  const workers = [cairo, quito, delhi];
  for (const [i, worker] of workers.entries())
    await scene.offers(worker, 'image-resizer', `10.0.7.${21 + i}:8080`);
  await scene.lists(oslo, 'image-resizer', workers.length);
}

async function crash({ lima, cairo, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'A process crashes',
    'lima crashes. The others detect that by themselves, without a central server.',
    'Its entities are gone with it, until another agent hosts them.',
  );
  await scene.crashes(lima);
  await scene.allMiss(lima);
  await scene.findsNothing(delhi, 'db.example', 'nothing: its host is gone');
  await scene.takesOver(cairo, 'db.example', { address: DATABASE }, scene.at(cairo));
  await scene.allFind('db.example', scene.at(cairo));
}

async function comeback({ lima, cairo, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'It comes back',
    'lima starts again, and has kept what was registered there. The database has moved meanwhile, and',
    'stays where it is.',
  );
  await scene.joins(lima, delhi);
  await scene.allFind('mail.example', scene.at(lima));
  await scene.allFind('db.example', scene.at(cairo));
}

async function failover({ oslo, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'A check fails, and the name moves for good',
    'oslo checks the server of a shop every second. The server fails, and delhi registers the standby.',
    'The old server recovers, but does not get the name back.',
  );
  const [name, server] = ['shop.example', new DemoServer()];
  const check = { http: await server.listen(), interval: 1 };
  await scene.registers(oslo, name, { address: SHOP.primary }, `is ${SHOP.primary}, with a check`, check);
  await scene.fails(server, name);
  await scene.takesOver(delhi, name, { address: SHOP.standby }, withAddress(SHOP.standby));
  await scene.recovers(server, 1_500 * check.interval);
  await scene.allFind(name, scene.at(delhi));
}

function withAddress(address: string) {
  return ({ data }: Contact) =>
    (data as { address?: unknown }).address === address ? `is ${address}` : undefined;
}
