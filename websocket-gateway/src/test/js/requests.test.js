// SPDX-License-Identifier: Apache-2.0
// When a request is sent, and how it ends without an answer.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { push, scripted, settled, until } from './mock-server.js';

const WELCOME = () => ({ answerPrefix: 'me/' });
const SUBBED = { type: 'subbed', positions: {} };
const answerFrame = (id, value) => ({ type: 'data', partition: 0, token: 't', bytes: 1, records: [{ offset: 0, key: `me/${id}`, value }] });

/** Returns a request that the node has received. */
async function sentRequest(t, options) {
  const node = scripted(t, WELCOME);
  const pending = node.client.request('t', 1, options);
  await node.opening(1);
  node.say(SUBBED);
  await until(() => node.sent('pub').length === 1);
  return { node, pending };
}

test('a request waits for its subscription, which the next one shares', async (t) => {
  const node = scripted(t, WELCOME);
  const first = node.client.request('t', 1);
  const { topic, filter } = await node.opening(1);
  assert.equal(topic, 't__tailrace_answers');
  assert.ok(`me/${first.id}`.startsWith(filter.keyPrefix));
  await settled();
  assert.deepEqual(node.sent('pub'), []);
  node.say(SUBBED);
  await until(() => node.sent('pub').length === 1);
  const second = node.client.request('t', 2);
  assert.deepEqual(node.sent('pub').map((it) => it.headers), [first, second].map(({ id }) => [['tailrace.request', id]]));
  node.say(answerFrame(second.id, null));
  node.say(answerFrame(first.id, '{"a":1}'));
  assert.deepEqual([await first, await second, node.sent('sub').length], [{ a: 1 }, null, 1]);
});

test('a timeout names the id', async (t) => {
  const node = scripted(t, WELCOME);
  const pending = node.client.answer('t', 'earlier', { timeoutMs: 1 });
  await assert.rejects(pending, { code: 'timed-out', requestId: 'earlier', message: /outcome is unknown/ });
});

test('a write in doubt keeps waiting, and a rejected one ends the request', async (t) => {
  for (const code of ['unknown', 'too-large']) {
    const { node, pending } = await sentRequest(t);
    const outcome = pending.catch((error) => error.code);
    push(node.sockets[0], { type: 'err', seq: node.sent('pub')[0].seq, code, text: code });
    await settled();
    node.say(answerFrame(pending.id, 'done'));
    assert.equal(await outcome, code === 'unknown' ? 'done' : code);
  }
});

test('a request whose answer could not be read is not sent', async (t) => {
  const denied = scripted(t, WELCOME);
  const pending = denied.client.request('t', 1);
  await denied.opening(1);
  denied.say({ type: 'err', code: 'not-authorized', text: 'no' });
  await assert.rejects(pending, { code: 'not-authorized', message: /right to write t/ });
  assert.deepEqual(denied.sent('pub'), []);
});

test('a repeat looks again after a partial history, and is not sent if it has its answer', async (t) => {
  const node = scripted(t, WELCOME);
  const id = `${'0'.repeat(24)}.0.0`;
  const pending = node.client.request('t', 1, { id });
  await node.opening(1);
  node.say({ ...SUBBED, history: { partial: true, rest: null } });
  assert.deepEqual((await node.opening(2)).filter, { key: `me/${id}` });
  node.say({ ...SUBBED, history: { partial: false, rest: null } });
  node.say(answerFrame(id, '7'));
  node.say({ type: 'live', partitions: [0] });
  assert.equal(await pending, 7);
  await settled();
  assert.deepEqual(node.sent('pub'), []);
});

test('a logout or an abort ends a request that was sent', async (t) => {
  const { node, pending } = await sentRequest(t);
  node.client.logout();
  await assert.rejects(pending, { code: 'logged-out', requestId: pending.id, message: /may have taken effect/ });

  const stop = new AbortController();
  const other = await sentRequest(t, { signal: stop.signal });
  stop.abort();
  await assert.rejects(other.pending, { name: 'AbortError' });
});

test('wrong arguments reject the call', async (t) => {
  const { client } = scripted(t, WELCOME);
  await assert.rejects(client.request('t', 1, { id: 'a/b' }), /1 to 128 letters/);
  await assert.rejects(client.request('t', 1, { id: 'order-17' }), /that of an earlier request/);
  await assert.rejects(client.answer('t', null), /1 to 128 letters/);
  await assert.rejects(client.request('t', 1, { partition: 0 }), /has no option "partition"/);
  await assert.rejects(client.request('t', new Map()), /has no JSON/);
});
