// The servers that are measured, each in its own process on the loopback.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { until } from '../../test/support/until.js';
import { AgentProcess } from '../agent/agent-process.js';
import { Client } from '../agent/client.js';
import { freePort } from '../lib/free-port.js';

const WRITERS = 16;

export interface Server {
  readonly port: number;
  /** Processor time that it has used, in milliseconds. */
  cpuMs(): number;
  end(): Promise<void>;
}

export interface Instance {
  readonly name: string;
  readonly service: string;
  readonly host: string;
  readonly port: number;
}

/** The agent serves the zone `consul.` too, so that all servers get the same queries. */
export async function startDnsAgent(): Promise<Server & { agent: AgentProcess }> {
  const port = await freePort();
  const zones = ['--dns-zone', 'disgover', '--dns-zone', 'consul'];
  const agent = await AgentProcess.start('--dns', `127.0.0.1:${port}`, ...zones);
  return { agent, port, cpuMs: () => agent.cpuMs, end: () => agent.end() };
}

export function registerAtAgent({ http }: AgentProcess, instances: readonly Instance[]): Promise<void> {
  return putAll(http, instances, ({ name, service, host, port }) => [
    `/v1/names/${name}`,
    { service, data: { host, port } },
  ]);
}

/** Sends each packet back, marked as an answer. */
export async function startEcho(): Promise<Server> {
  const port = await freePort();
  const program = `const socket = dgram.createSocket('udp4').bind(${port}, '127.0.0.1', () => console.log());
    socket.on('message', (packet, from) => { packet[2] |= 0x80; socket.send(packet, from.port, from.address); });`;
  const { server, child } = await launch(port, process.execPath, ['--eval', program]);
  await once(child.stdout, 'data');
  return server;
}

/** One Consul server that keeps the instances in memory. `undefined` if `consul` is not on the PATH. */
export async function startConsul(instances: readonly Instance[]): Promise<Server | undefined> {
  const [dns, http, rpc, serf] = [await freePort(), await freePort(), await freePort(), await freePort()];
  const settings = `disable_update_check = true
    log_level = "err"
    recursors = []
    connect { enabled = false }
    ports { dns = ${dns}, http = ${http}, server = ${rpc}, serf_lan = ${serf}, serf_wan = -1, grpc = -1 }`;
  const args = ['agent', '-dev', '-bind', '127.0.0.1', '-hcl', settings];
  const started = await launch(dns, 'consul', args).catch((error) => {
    if (error.code !== 'ENOENT') throw error;
  });
  if (started === undefined) return undefined;
  started.child.stdout.resume();
  const url = `http://127.0.0.1:${http}`;
  try {
    await until(async () => (await fetch(`${url}/v1/catalog/nodes`).catch(() => undefined))?.ok === true);
    await putAll(url, instances, ({ name, service, host, port }) => [
      '/v1/catalog/register',
      { Node: name, Address: host, Service: { ID: name, Service: service, Port: port } },
    ]);
  } catch (error) {
    await started.server.end();
    throw error;
  }
  return started.server;
}

async function launch(port: number, program: string, args: readonly string[]) {
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(child, 'spawn');
  const ended = once(child, 'exit');
  const server: Server = {
    port,
    cpuMs() {
      const fields = readFileSync(`/proc/${child.pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
      return (Number(fields[11]) + Number(fields[12])) * 10;
    },
    async end() {
      child.kill('SIGKILL');
      await ended;
    },
  };
  return { server, child };
}

async function putAll(
  url: string,
  instances: readonly Instance[],
  requestOf: (instance: Instance) => readonly [path: string, body: object],
): Promise<void> {
  const client = new Client(url, WRITERS);
  const pending = instances.values();
  const write = async () => {
    for (const instance of pending) {
      const { status, text } = await client.ask('PUT', ...requestOf(instance));
      if (status >= 300) throw new Error(text);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, write)).finally(() => client.close());
}

/** Instance i is at its own address, and belongs to `service-${Math.floor(i / size)}`. */
export function instancesOf(count: number, size: number): Instance[] {
  return Array.from({ length: count }, (_, i) => ({
    name: `instance-${i}`,
    service: `service-${Math.floor(i / size)}`,
    host: `10.${i >> 16}.${(i >> 8) & 255}.${i & 255}`,
    port: 8_080,
  }));
}
