// SPDX-License-Identifier: Apache-2.0
// The lists behind the hooks, and the hooks in React and Vue without a page.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { connect } from '../../main/web/client.js';
import { follow } from '../../main/web/feed.js';
import { FRAMEWORKS, inReact, unref } from './frameworks.js';
import { push, serverThat, until } from './mock-server.js';

const POSITIONS = { 0: { offset: 0, token: 't' }, 1: { offset: 0, token: 't' } };

async function following(options, history) {
  let id;
  const { client, sockets } = serverThat((frame) => frame.type === 'sub' && { type: 'subbed', id: (id = frame.id), positions: POSITIONS, history });
  const views = [];
  follow(client, 't', options, (view) => views.push(view));
  await until(() => views.length > 0);
  const send = (frame) => push(sockets[0], { id, ...frame });
  return {
    client,
    views,
    write: (records) => send({ type: 'data', partition: 0, token: 't', bytes: 1, records }),
    report: (partition, state) => send({ type: 'state', partition, state }),
  };
}

test('a table has all keys, unless there is a limit', async () => {
  const records = Array.from({ length: 250 }, (none, offset) => ({ offset, key: `k${offset}`, value: 'x' }));
  const binary = { key: { base64: '/w==' }, value: 'x' };
  for (const [options, count, first] of [[{ mode: 'latest-per-key' }, 250, 'k1'], [{ mode: 'latest-per-key', limit: 3 }, 3, 'k248'], [{}, 100, 'k153']]) {
    const { client, views, write } = await following(options);
    write([...records, { key: 'k0', value: null }, binary, binary]);
    await until(() => views.at(-1).records.length > 0);
    assert.deepEqual([views.at(-1).records.length, views.at(-1).records[0].key], [count, first]);
    client.close();
  }
});

test('a list is live only with the history of all partitions', async () => {
  const { client, views, write, report } = await following({ from: { last: 5 } });
  write([{ offset: 0, value: 'a' }]);
  report(0, 'live');
  await until(() => views.at(-1).records.length === 1);
  write([{ offset: 1, value: 'b' }, { offset: 2, value: 'c' }]);
  report(1, 'live');
  await until(() => views.at(-1).state === 'live');
  assert.deepEqual(views.map((it) => [it.state, it.loading, it.records.length]), [['connecting', true, 0], ['connecting', true, 1], ['live', false, 3]]);
  client.close();
});

test('a list is partial with an incomplete history, and while a partition is offline', async () => {
  const incomplete = await following({ from: { last: 5 } }, { partial: true, rest: null });
  assert.equal(incomplete.views[0].partial, true);
  incomplete.client.close();

  const { client, views, report } = await following({ from: 'earliest' });
  report(0, 'live');
  report(1, 'offline');
  await until(() => views.at(-1).state === 'live');
  assert.equal(views.at(-1).partial, true);
  report(1, 'live');
  await until(() => !views.at(-1).partial);
  client.close();
});

for (const [name, mount] of Object.entries(FRAMEWORKS)) {
  test(`${name} shows members and the connection, updates the member in place, and retries a failed list`, async () => {
    const frames = [];
    let hasNews = false;
    const { client } = serverThat(({ type, id, topic, data }) => {
      frames.push([type, data]);
      if (type === 'watch') return { type: 'present', id, members: [{ member: 'ann' }], more: 2 };
      if (topic === 'news' && !hasNews) return { type: 'err', id, code: 'unknown-topic', text: 'no news' };
      return type === 'sub' && { type: 'subbed', id, positions: {}, member: 'ann' };
    }, () => ({ features: ['presence', 'signals'] }));
    const it = mount(client, { typing: false });
    await until(() => unref(it.room?.state) === 'live' && unref(it.list.state) === 'failed' && unref(it.connection) === 'connected');
    assert.deepEqual([it.room.members, it.room.member, it.room.more].map(unref), [[{ member: 'ann' }], 'ann', 2]);

    frames.length = 0;
    it.setData({ typing: true });
    await until(() => frames.length > 0);
    it.room.send({ x: 1 });
    assert.deepEqual(frames.splice(0), [['update', { typing: true }], ['send', { x: 1 }]]);

    hasNews = true;
    it.list.retry();
    await until(() => unref(it.list.state) === 'live');
    it.stop();
    assert.deepEqual(frames.map(([type]) => type).toSorted(), ['sub', 'unsub', 'unsub', 'unwatch']);
    client.close();
  });
}

for (const [name, mount] of Object.entries(FRAMEWORKS)) {
  test(`${name} loads older records, and keeps the list live if that fails`, async (t) => {
    const history = { partial: false, rest: [[0, 0, 9, -1]] };
    const { client } = serverThat(({ type, id }) => type === 'sub' && { type: 'subbed', id, positions: {}, history }, () => ({ features: ['presence'] }));
    const it = mount(client);
    await until(() => unref(it.list?.hasOlder));

    await it.list.loadOlder();
    await until(() => unref(it.list.olderError));
    assert.deepEqual([it.list.state, it.list.hasOlder, it.list.loadingOlder].map(unref), ['live', true, false]);

    t.mock.method(globalThis, 'fetch', async () => Response.json({ records: [{ partition: 0, offset: 3, value: 'old' }], unread: [], rest: null }));
    await it.list.loadOlder({ type: 'click' });
    await until(() => !unref(it.list.hasOlder));
    assert.deepEqual([unref(it.list.records).map((record) => record.value), unref(it.list.olderError)], [['old'], undefined]);
    it.stop();
    client.close();
  });
}

test('React renders the hooks on a server without a WebSocket', () => {
  const client = connect('/rt/v1/socket', { WebSocket: null });
  const Page = () => [inReact.useTopic('t', { client }).loading, inReact.usePresence('t', { client }).state, inReact.useConnectionState(client)].join();
  assert.equal(renderToString(createElement(Page)), 'true,connecting,idle');
});
