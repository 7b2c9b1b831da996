// Two nodes register one name before they know of each other. A third node joins both, and finds the name.

import { type ArbiterFunction, type Contact, type Disgover, type DisgoverOptions, idOf } from 'disgover';
import { gSet } from 'disgover/arbiters/g-set';
import { vectorClock } from 'disgover/arbiters/vector-clock';
import { canonicalText, isSameJson } from 'disgover/plugin';
import { Simulation } from './simulation.js';

export interface Conflict {
  readonly arbiter: 'vectorClock' | 'gSet' | 'own';
  /** The text of the user's function. */
  readonly source: string;
  /** What each of the two nodes registers, as JSON. */
  readonly inputs: readonly string[];
}

export interface Settled {
  readonly contacts: readonly Contact[];
  readonly result: Contact | undefined;
  /** The index of the contact that equals the result, or -1. */
  readonly winner: number;
  /** Why other nodes could get another result. */
  readonly warning: string | undefined;
}

/** Called before and after the user's code runs, so that the page can end an endless loop. */
type OnOwnCode = (isRunning: boolean) => void;

const NAME = 'billing';
const NODES = ['A', 'B'];

export async function settle({ arbiter, source, inputs }: Conflict, onOwnCode: OnOwnCode): Promise<Settled> {
  const options = {
    vectorClock,
    gSet: () => gSet({ path: 'workers' }),
    own: () => compiled(source, onOwnCode),
  }[arbiter]();
  const simulation = new Simulation();
  const faults: string[] = [];
  const start = async (name: string, seeds: readonly Disgover[] = []) => {
    const node = await simulation.start(name, {
      ...options,
      expect: 1,
      seeds: seeds.map(({ contact }) => contact),
    });
    node.on('arbiterFault', ({ cause, detail }) => faults.push(cause === undefined ? detail : String(cause)));
    return node;
  };
  const hosts: Disgover[] = [];
  const contacts: Contact[] = [];
  for (const [index, name] of NODES.entries()) {
    const host = await start(name);
    hosts.push(host);
    try {
      contacts.push(
        await simulation.run(host.register({ ...objectOf(inputs[index] ?? ''), id: idOf(NAME) })),
      );
    } catch (error) {
      if (faults.length === 0)
        throw new Error(`Node ${name} cannot register that: ${(error as Error).message}`);
    }
  }
  const reader = await start('C', hosts);
  await simulation.sleep(10_000);
  const result = await simulation.run(reader.find({ name: NAME }, { fresh: true }));
  if (faults.length > 0) throw new Error(`The arbiter has failed: ${faults[0]}`);
  let warning: string | undefined;
  try {
    warning = arbiter === 'own' ? brokenLawOf(options.arbiter as ArbiterFunction, contacts) : undefined;
  } catch (error) {
    throw new Error(`The arbiter has failed: ${error}`);
  }
  return { contacts, result, winner: contacts.findIndex((contact) => isSameJson(contact, result)), warning };
}

/** Contacts reach a node in any order, and any number of times. The repeats also reveal a random choice. */
function brokenLawOf(arbiter: ArbiterFunction, contacts: readonly Contact[]): string | undefined {
  const [a, b] = contacts as [Contact, Contact];
  const result = arbiter(a, b);
  const differs = (other: Contact) => !isSameJson(other.data, result.data);
  if (Array.from({ length: 20 }, () => arbiter(b, a)).some(differs))
    return 'Nodes may disagree: the result depends on which contact arrives first, or on chance.';
  if (contacts.some((contact) => differs(arbiter(result, contact))))
    return 'Nodes may disagree: the result changes when a contact arrives again.';
  return undefined;
}

function objectOf(text: string): object {
  const value = JSON.parse(text);
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value;
  throw new Error('expected an object such as { "data": 1 }');
}

/** An arbiter also gets the contacts of the nodes themselves. The user's function is spared those. */
function compiled(source: string, onOwnCode: OnOwnCode): Partial<DisgoverOptions> {
  const watched = <Result>(run: () => Result): Result => {
    onOwnCode(true);
    try {
      return run();
    } finally {
      onOwnCode(false);
    }
  };
  let own: ArbiterFunction;
  try {
    own = watched(() =>
      new Function(
        'canonicalText',
        `'use strict'; return (${source.replace(/^\s*(?:export\s+)?(?:const\s+\w+\s*=)?|;\s*$/g, '')}\n)`,
      )(canonicalText),
    );
  } catch (error) {
    throw new Error(`The arbiter does not compile: ${error}`);
  }
  if (typeof own !== 'function')
    throw new Error('The arbiter must be a function: (incumbent, candidate) => …');
  return {
    arbiter: (incumbent, candidate) =>
      candidate.id === idOf(NAME) ? watched(() => own(incumbent, candidate)) : candidate,
  };
}
