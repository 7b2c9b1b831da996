// The guided tour of the demo: five agents that find the entities of the others.

import type { Contact } from '../../index.js';
import type { DemoProcess } from './demo-process.js';
import { DemoServer } from './demo-server.js';
import { race } from './race.js';
import { Scene } from './scene.js';
import type { Stage } from './stage.js';

export const names = ['oslo', 'lima', 'cairo', 'quito', 'delhi'] as const;
export type Cast = Readonly<Record<(typeof names)[number], DemoProcess>>;

const MAIL = '10.0.7.11:25';
const DATABASE = '10.0.7.12:5432';
const SHOP = { primary: '10.0.7.13:443', standby: '10.0.7.14:443' };
const RECEPTIONIST = { path: '/user/receptionist' };

/** Runs the chapters. Each one with agents builds on the state that the previous ones have left. */
export async function runStory(cast: Cast, stage: Stage): Promise<void> {
  const scene = new Scene(
    names.map((name) => cast[name]),
    stage,
  );
  for (const chapter of [meeting, receptionist, domainNames, service, move, crash, comeback, failover]) {
    await chapter(cast, stage, scene);
  }
  await race(stage);
}

async function meeting({ oslo, lima, cairo, quito, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'Five agents meet',
    'Each is a process with an SQLite file and ports for the others, for HTTP and for DNS. The first',
    'starts alone, the others know the address of one agent.',
  );
  await scene.starts(oslo);
  await scene.joins(lima, oslo);
  await scene.joins(cairo, oslo);
  await scene.joins(quito, lima);
  await scene.joins(delhi, cairo);
}

async function receptionist({ oslo, quito }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'An actor receptionist',
    'An actor lives at oslo. A process with a message for it asks any agent for the name of the actor.',
  );
  await scene.registers(oslo, 'receptionist', RECEPTIONIST, `at oslo, ${oslo.endpoint}`);
  await scene.asks(quito, 'receptionist', scene.at(oslo, 0));
  await scene.finds(quito, 'receptionist', scene.at(oslo, 0));
  stage.explain(
    '"asks" goes to other nodes, as a program does that is not a member: one hop, since the first one',
    'knew. "finds" looks at home: members of a cluster all have the list of what is registered.',
  );
}

async function domainNames({ lima, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'Names, and DNS',
    'The data of a contact says what its name means: here the addresses of two servers.',
    'Each agent is also a DNS server, so any program can ask for db.example.disgover.',
  );
  await scene.registers(lima, 'mail.example', { address: MAIL }, `is ${MAIL}`);
  await scene.registers(lima, 'db.example', { address: DATABASE }, `is ${DATABASE}`);
  await scene.asks(delhi, 'db.example', withAddress(DATABASE));
  await scene.resolves(delhi, 'db.example', DATABASE);
}

async function service({ oslo, cairo, quito, delhi }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'A service of three workers',
    'All three register under one name. The arbiter, a function that you can write, decides what',
    'is kept. This one merges the sets of workers: none is lost, and none has to ask the others.',
  );
  const workers = [cairo, quito, delhi];
  for (const worker of workers) {
    const data = { workers: { [worker.name]: worker.address } };
    await scene.registers(worker, 'image-resizer', data, `worker ${worker.name}`);
  }
  await scene.asks(oslo, 'image-resizer', withWorkers(workers));
}

async function move({ quito }: Cast, stage: Stage, scene: Scene): Promise<void> {
  stage.chapter(
    'The actor moves',
    'quito registers the actor, which gets the next clock, 1. Every arbiter prefers the newer clock,',
    'and oslo drops its registration.',
  );
  await scene.takesOver(quito, 'receptionist', RECEPTIONIST, scene.at(quito, 1));
  await scene.allFind('receptionist', scene.at(quito, 1));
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

function withWorkers(workers: readonly DemoProcess[]) {
  return ({ data }: Contact) => {
    const set = (data as { workers?: object }).workers ?? {};
    const isWhole = workers.every(({ name }) => Object.hasOwn(set, name));
    return isWhole ? `workers ${Object.keys(set).sort().join(', ')}` : undefined;
  };
}
