// The thread that runs the nodes. It takes the page's calls one after the other.

import { type Conflict, settle } from './conflict.ts';
import { Network, type Settings } from './network.ts';

let network: Network;

const calls = {
  start(settings: Settings) {
    network = new Network(settings);
    // For the console of the browser's developer tools.
    Object.assign(globalThis, { nodes: network.nodes });
    return network.start((progress) => send({ progress }));
  },
  example: (name: string) => network.example(name),
  register: (name: string, notAt: string) => network.register(name, notAt),
  registerAt: (name: string, host: string) => network.registerAt(name, host),
  find: (name: string, asker: string) => network.find(name, asker),
  lookUp: (name: string, asker: string) => network.lookUp(name, asker),
  kill: (id: string) => network.kill(id),
  wait: (ms: number) => network.wait(ms),
  contactsOf: (id: string) => network.contactsOf(id),
  measure: () => network.measure(),
  /** Its progress only shows that the thread is not stuck. */
  settle: (conflict: Conflict) => settle(conflict, () => send({ progress: 0 })),
};

export type Calls = typeof calls;
export type Message =
  { readonly progress: number } | { readonly result: unknown } | { readonly error: string };

const send = (message: Message) => postMessage(message);

let queue = Promise.resolve();
addEventListener('message', ({ data: [name, ...args] }: MessageEvent<[keyof Calls, ...unknown[]]>) => {
  queue = queue
    .then(async () => send({ result: await Reflect.apply(calls[name], undefined, args) }))
    .catch((error: Error) => send({ error: error.message }));
});
