// Three agents with data directories, for one measurement.

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { AgentProcess } from '../../test/support/processes/agent-process.js';

export type Trio = readonly [AgentProcess, AgentProcess, AgentProcess];

/** `tomlOf` gives the configuration file of each. `use` begins when the last one is ready. */
export async function withTrio<Result>(
  tomlOf: (slot: number) => string,
  use: (agents: Trio, startAgain: (slot: number) => Promise<AgentProcess>) => Promise<Result>,
): Promise<Result> {
  const folder = mkdtempSync(join(tmpdir(), 'disgover-trio-'));
  const agents: AgentProcess[] = [];
  const fileOf = (slot: number) => join(folder, `${slot}.toml`);
  const start = async (slot: number) => {
    const seed = agents[0] ? ['--seed', agents[0].listen] : [];
    const agent = await AgentProcess.start('--config', fileOf(slot), ...seed);
    agents[slot] = agent;
    return agent;
  };
  try {
    for (let slot = 0; slot < 3; slot++) {
      writeFileSync(fileOf(slot), `data_dir = "${slot}"\n${tomlOf(slot)}`);
      await start(slot);
    }
    return await use(agents as unknown as Trio, start);
  } finally {
    await Promise.all(agents.map((agent) => agent.end()));
    rmSync(folder, { recursive: true });
  }
}

/** The milliseconds until the condition holds; infinite after 30 seconds. */
export async function msUntil(holds: () => Promise<boolean>): Promise<number> {
  const startedAt = performance.now();
  while (performance.now() - startedAt < 30_000) {
    if (await holds()) return performance.now() - startedAt;
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
  return Number.POSITIVE_INFINITY;
}
