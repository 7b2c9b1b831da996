// A custom transport for connections that carry only text. Each frame is one line of base64.
import { once } from 'node:events';
import { type AddressInfo, createConnection, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { Disgover, idOf } from 'disgover';
import { checkHost, checkPort, Dials, DisgoverError, MessageLink, type Transport } from 'disgover/plugin';

export function lines(): Transport {
  const server = createServer();
  const links = new Set<MessageLink>();
  const dials = new Dials();
  let bound: Promise<unknown> | undefined;
  function linkOver(socket: Socket): MessageLink {
    const carrier = {
      get bufferedAmount() {
        return socket.writableLength;
      },
      send: (frame: Uint8Array) => socket.write(`${Buffer.from(frame).toString('base64')}\n`),
      close: () => (socket.writableLength > 0 ? socket.destroy() : socket.destroySoon()),
      pause: () => socket.pause(),
      resume: () => socket.resume(),
    };
    const link = new MessageLink(`port ${socket.remotePort}`, carrier, () => links.delete(link));
    links.add(link);
    // The reader repeats the socket's errors, such as a reset. An error without a listener would end the process.
    const reader = createInterface(socket).on('error', () => {});
    reader.on('line', (line) => link.receive(Buffer.from(line, 'base64')));
    socket.on('close', () => link.lose('the other end has closed')).on('error', () => {});
    return link;
  }
  return {
    name: 'lines',
    async listen(onLink) {
      if (bound) throw new DisgoverError('BAD_OPTION', 'one transport serves one node');
      server.on('connection', (socket) => onLink(linkOver(socket))).listen(0, '127.0.0.1');
      bound = once(server, 'listening');
      await bound;
      return { type: 'lines', host: '127.0.0.1', port: (server.address() as AddressInfo).port };
    },
    async dial(info, { signal, guard }) {
      const [host, port] = [checkHost(info.host), checkPort(info.port)];
      guard?.checkAddress(host, port);
      return dials.run(signal, (connected, failed) => {
        const socket = createConnection(port, host, () => connected(linkOver(socket)));
        socket.on('error', (cause) => failed(new DisgoverError('DIAL_FAILED', cause.message, { cause })));
        return () => socket.destroy();
      });
    },
    async close() {
      dials.close();
      for (const link of links) link.close({ code: 'CLOSED' });
      await bound;
      if (server.listening) await new Promise((resolve) => server.close(resolve));
    },
  };
}
const first = await Disgover.start({ transport: lines() });
const second = await Disgover.start({ transport: lines(), seeds: [first.contact] });
await first.register({ id: idOf('printer'), data: { room: 12 } });
console.log((await second.find(idOf('printer')))?.data);
await Promise.all([first.close(), second.close()]);
