import { expect } from 'chai';
import { listenFault } from '../../../src/io/sockets/listen-fault.js';

describe('listenFault', () => {
  const cases: [code: string, message: RegExp][] = [
    ['EADDRINUSE', /^ADDRESS_IN_USE: tcp:\/\/a:1: another program listens there/],
    ['EADDRNOTAVAIL', /^ADDRESS_NOT_AVAILABLE: tcp:\/\/a:1: this host has no such address$/],
    ['EACCES', /^ADDRESS_NOT_AVAILABLE: tcp:\/\/a:1: no right/],
    ['EOTHER', /^ADDRESS_NOT_AVAILABLE: tcp:\/\/a:1: EOTHER$/],
  ];
  for (const [code, message] of cases) {
    it(`says what ${code} means`, () => {
      const cause = Object.assign(new Error('listen'), { code });
      expect(listenFault(cause, 'tcp://a:1').message).to.match(message);
    });
  }
});
