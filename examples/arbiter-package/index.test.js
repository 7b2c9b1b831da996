import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Disgover } from 'disgover';
import { assertArbiter } from 'disgover/testing';
import { tcp } from 'disgover/transports/tcp';
import counter, { totalOf } from './index.js';

async function startNode(t, ...seeds) {
  const node = await Disgover.start({
    transport: tcp({ host: '127.0.0.1', port: 0 }),
    seeds,
    ...counter,
  });
  t.after(() => node.close());
  return node;
}

test('obeys the laws of arbiters', () => {
  assertArbiter(counter, { samples: [{ data: { counts: { a: 1 } } }, { data: { counts: { a: 2, b: 1 } } }] });
});

test('adds up the highest count of each host', async (t) => {
  const a = await startNode(t);
  const b = await startNode(t, a.contact);
  await a.register({ name: 'visits', data: { counts: { a: 3 } } });
  await b.register({ name: 'visits', data: { counts: { b: 4 } } });
  await assert.rejects(a.register({ name: 'visits', data: { counts: { a: 1 } } }), {
    code: 'ERR_SUPERSEDED',
  });
  assert.equal(totalOf(await b.find({ name: 'visits' })), 7);
});

test('refuses a negative count', () => {
  assert.equal(counter.arbiterAdmission({ id: 'AAAA', data: { counts: { a: -1 } } }).code, 'NOT_ADMITTED');
});
