// SPDX-License-Identifier: Apache-2.0
// Tables in the client and in the hooks.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { follow } from '../../main/web/feed.js';
import { SINGLE_HOOKS, unref } from './frameworks.js';
import { rowsFrame, scripted, until } from './mock-server.js';

Math.random = () => 0; // no backoff

const text = (rows) => rows.map((it) => `${it.key}=${it.json}`).join();

async function opened(node, options) {
  const table = node.client.table('t', options);
  const first = table.next();
  await node.opening(1);
  return { table, first };
}

test('a table yields its whole snapshot in time order, and then changes and removals', async (t) => {
  const node = scripted(t);
  const { table, first } = await opened(node);
  node.say(rowsFrame({ a: 3, b: 1 }, { reset: true, state: 'loading' }));
  assert.deepEqual([table.size, table.state], [0, 'connecting']);
  node.say(rowsFrame({ c: 2 }));
  assert.equal(text((await first).value), 'b=1,c=2,a=3');
  node.say(rowsFrame({ b: 4, a: 3 }, { removed: ['c', 'unknown'], state: 'partial' }));
  assert.deepEqual([text((await table.next()).value), table.state, table.partial], ['a=3,b=4', 'live', true]);
  await table.return();
  assert.deepEqual([table.state, node.sent('unsub').length], ['closed', 1]);
});

test('a table resumes with its token, and replaces its rows in one step', async (t) => {
  const node = scripted(t);
  const { table } = await opened(node);
  node.say(rowsFrame({ a: 1 }, { reset: true, token: 'here' }));
  node.sockets[0].close(1006);
  assert.equal((await node.opening(2)).token, 'here');
  node.say(rowsFrame({ x: 9 }, { reset: true, state: 'loading' }));
  node.say(rowsFrame({ b: 2 }, { reset: true, state: 'loading' }));
  assert.deepEqual([text(table.rows), table.state], ['a=1', 'reconnecting']);
  node.say(rowsFrame({}));
  assert.deepEqual([text(table.rows), table.state], ['b=2', 'live']);
});

test('keys of text, numbers and bytes stay apart', async (t) => {
  const node = scripted(t);
  const { table } = await opened(node);
  node.say(rowsFrame({}, { reset: true, rows: ['255', { base64: '/w==' }, 'é', '__proto__'].map((key, offset) => ({ key, offset, value: '1' })) }));
  assert.deepEqual([255, Uint8Array.of(255), new TextEncoder().encode('é'), '__proto__', 'none'].map((key) => table.get(key)?.offset), [0, 1, 2, 3, undefined]);
  node.say(rowsFrame({}, { removed: [{ base64: '/w==' }] }));
  assert.equal(table.size, 3);
});

test('a table that loses keys drops its rows, and opens again once', async (t) => {
  const node = scripted(t);
  const { table } = await opened(node);
  node.say(rowsFrame({ a: 1 }, { reset: true }));
  node.say({ type: 'err', code: 'not-authorized' });
  assert.deepEqual([table.size, table.state, (await node.opening(2)).token], [0, 'reconnecting', undefined]);
  node.say({ type: 'err', code: 'not-authorized' });
  await assert.rejects(table.next(), { code: 'not-authorized' });
});

test('at an older node the page builds the table, and loads it again after a break', async (t) => {
  const node = scripted(t, () => ({}));
  const { table } = await opened(node);
  const load = (...records) => {
    node.say({ type: 'subbed', positions: { 0: {}, 1: {} } });
    for (const [partition, timestamp, key, value] of records) node.say({ type: 'data', partition, bytes: 1, records: [{ offset: timestamp, timestamp, key, value }] });
    for (const partition of [0, 1]) node.say({ type: 'state', partition, state: 'live' });
  };
  load([1, 5, 'a', '2'], [1, 6, 'b', null], [0, 1, 'a', '1'], [0, 2, 'b', '1'], [0, 3, 'c', '1']);
  assert.deepEqual([text(table.rows), table.state, table.partial], ['c=1,a=2', 'live', false]);
  node.sockets[0].close(1006);
  assert.equal((await node.opening(2)).from, 'earliest');
  load([1, 5, 'a', '2']);
  assert.equal(text(table.rows), 'a=2');
});

test('a filtered table that exceeds the node continues as a partial one', async (t) => {
  const node = scripted(t);
  const { table } = await opened(node, { filter: { json: { status: 'open' } } });
  node.say({ type: 'err', code: 'limit' });
  assert.equal((await node.opening(2)).mode, 'latest-per-key');
  node.say({ type: 'subbed', positions: {} });
  assert.deepEqual([table.state, table.partial], ['live', true]);
});

test('a feed with latest-per-key from earliest is a table, with all options of a subscription', async (t) => {
  const node = scripted(t);
  let view;
  follow(node.client, 't', { mode: 'latest-per-key', from: 'earliest', limit: 2, keyPartitions: 3, group: undefined, presence: {}, onGap: () => {} }, (next) => (view = next));
  const { id, type } = await node.opening(1);
  node.say(rowsFrame({ a: 1, b: 2, c: 3 }, { id, reset: true }));
  await until(() => view?.state === 'live');
  assert.deepEqual([type, text(view.records), view.loading, node.sent('sub')[0].presence], ['table', 'b=2,c=3', false, {}]);
  node.client.close();
  await until(() => view.state === 'closed');
});

for (const [name, mount] of Object.entries(SINGLE_HOOKS)) {
  test(`${name} shows a table without its unreadable rows, and none of them for another client`, async (t) => {
    const [node, other] = [scripted(t), scripted(t)];
    const it = mount((hooks, options) => hooks.useTable('t', options), { client: node.client });
    t.after(it.stop);
    await node.opening(1);
    node.say(rowsFrame({ a: 1, b: 'hello' }, { reset: true }));
    await until(() => unref(it.result.state) === 'live');
    assert.deepEqual([text(unref(it.result.rows)), unref(it.result.unreadable)], ['a=1', 1]);
    it.set({ client: other.client });
    await other.opening(1);
    assert.deepEqual([it.result.rows, it.result.state].map(unref), [[], 'connecting']);
  });
}
