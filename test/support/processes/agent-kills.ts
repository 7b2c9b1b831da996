// An agent is killed while clients write, and started again: all that it has acknowledged must be there.

import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../../../src/testing/seeded-random.js';
import type { Figure } from '../runs/figures.js';
import { gate } from '../runs/figures.js';
import { AgentProcess, type Launch } from './agent-process.js';
import { Client } from './http-client.js';

const WRITERS = 16;
const IDS_A_WRITER = 20;
/** A kill comes after as many acknowledged writes, by chance, and within so many milliseconds. */
const MAX_WRITES = 100;
const MAX_MS = 10;

export async function measureKills(given: { kills: number; seed: number }): Promise<readonly Figure[]> {
  const random = new SeededRandom(given.seed);
  const figures = await killWhileWriting(given.kills, random);
  const { acknowledged, lost, damaged, slowestStartMs, mostStartCpuMs } = figures;
  return gate(`kills / ${given.kills}, while ${WRITERS} clients write`, [
    { name: 'acknowledged writes', value: acknowledged, unit: '', least: 1 },
    { name: 'of them lost', value: lost.length, unit: '', most: 0 },
    { name: 'damaged files', value: damaged, unit: '', most: 0 },
    { name: 'serving again, the slowest', value: slowestStartMs / 1_000, unit: 's', most: 2 },
    { name: 'processor time until then, the most', value: mostStartCpuMs / 1_000, unit: 's' },
  ]);
}

export interface KillFigures {
  /** Writes. */
  readonly acknowledged: number;
  /** Ids that have neither what was acknowledged last nor what was asked for since. */
  readonly lost: readonly string[];
  /** Files that were damaged. */
  readonly damaged: number;
  /** The longest time from the start of the process until it served. */
  readonly slowestStartMs: number;
  /** Processor time until then. */
  readonly mostStartCpuMs: number;
}

/** What was registered, or `undefined` for nothing. */
type Value = number | undefined;

/** `first`: how the first process is started. */
export async function killWhileWriting(
  kills: number,
  random: SeededRandom,
  first: Launch = {},
): Promise<KillFigures> {
  const folder = mkdtempSync(join(tmpdir(), 'disgover-kills-'));
  // By id. An id is written by one client, which waits for each answer.
  const acknowledged = new Map<string, Value>();
  const asked = new Map<string, Value>();
  const lost: string[] = [];
  let count = 0;
  let written = 0;
  let killAt = 0;
  let onKillAt = () => {};
  let slowestStartMs = 0;
  let mostStartCpuMs = 0;

  const write = async (client: Client, writer: number) => {
    for (;;) {
      const name = `${writer}-${random.integer(IDS_A_WRITER)}`;
      const id = Buffer.from(name).toString('base64');
      const path = `/v1/contacts/${encodeURIComponent(id)}`;
      const value = acknowledged.get(id) !== undefined && random.fraction() < 0.3 ? undefined : ++count;
      asked.set(id, value);
      const { status } =
        value === undefined
          ? await client.ask('DELETE', path)
          : await client.ask('PUT', path, { data: value, ttl: 3_600 });
      if (status >= 300) throw new Error(`${value === undefined ? 'DELETE' : 'PUT'} ${status}`);
      acknowledged.set(id, value);
      asked.delete(id);
      if (++written === killAt) onKillAt();
    }
  };

  try {
    for (let kill = 0; kill <= kills; kill++) {
      const agent = await AgentProcess.launch(kill === 0 ? first : {}, ['--data', folder]);
      slowestStartMs = Math.max(slowestStartMs, agent.startMs);
      mostStartCpuMs = Math.max(mostStartCpuMs, agent.startCpuMs);
      const client = new Client(agent.http, WRITERS);
      const found = await listOf(client);
      for (const id of new Set([...acknowledged.keys(), ...asked.keys()])) {
        const value = found.get(id);
        const isRight = value === acknowledged.get(id) || (asked.has(id) && value === asked.get(id));
        if (!isRight) lost.push(id);
        acknowledged.set(id, value);
      }
      asked.clear();
      const isWritten = new Promise<void>((resolve) => {
        killAt = written + 1 + random.integer(MAX_WRITES);
        onKillAt = resolve;
      });
      // Each write ends with the agent.
      const writing = Array.from({ length: WRITERS }, (_, i) => write(client, i).catch(endOf));
      if (kill < kills) {
        await Promise.race([isWritten, Promise.all(writing)]);
        await new Promise((resolve) => setTimeout(resolve, random.fraction() * MAX_MS));
      }
      await agent.end();
      const faults = (await Promise.all(writing)).filter((fault) => fault !== undefined);
      client.close();
      if (faults.length > 0) throw faults[0];
    }
    const damaged = readdirSync(folder).filter((file) => file.includes('damaged')).length;
    return { acknowledged: written, lost, damaged, slowestStartMs, mostStartCpuMs };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** `undefined` for a connection that has ended. */
function endOf(fault: NodeJS.ErrnoException): Error | undefined {
  return fault.code === undefined ? fault : undefined;
}

async function listOf(client: Client): Promise<ReadonlyMap<string, Value>> {
  const found = new Map<string, Value>();
  for (let cursor: string | null = ''; cursor !== null; ) {
    const query: string = cursor === '' ? '' : `&cursor=${encodeURIComponent(cursor)}`;
    const { text } = await client.ask('GET', `/v1/contacts?limit=1000${query}`);
    const { contacts, next } = JSON.parse(text);
    for (const { id, data } of contacts) found.set(id, data);
    cursor = next;
  }
  return found;
}
