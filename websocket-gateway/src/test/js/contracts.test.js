// SPDX-License-Identifier: Apache-2.0
// What pages may expect without options: no records of other keys, and hooks and observables that behave as their frameworks' own do.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { firstValueFrom, from, retry } from 'rxjs';
import { reactive, ref } from 'vue';
import { follow } from '../../main/web/feed.js';
import { SINGLE_HOOKS, unref } from './frameworks.js';
import { rowsFrame, scripted, settled, until } from './mock-server.js';

const WELCOME = () => ({ features: ['expiring', 'presence', 'queries', 'table'] });
const keys = (rows) => rows.map((it) => it.key).join();

test('a key without a value fails, and reads nothing', async (t) => {
  const { client, sent } = scripted(t);
  for (const filter of [{ key: undefined }, { key: null }, { keyPrefix: undefined }, { keyJson: undefined }]) {
    for (const call of ['table', 'subscribe']) await assert.rejects(client[call]('t', { filter, signal: AbortSignal.timeout(5000) }).next(), /leave the property out/);
  }
  await assert.rejects(client.presence('t', { key: undefined, signal: AbortSignal.timeout(5000) }).next(), /key is undefined/);
  assert.deepEqual(sent('sub', 'table', 'watch'), []);
});

test('a table always tells the node whether its rows may expire', async (t) => {
  for (const [expiring, sent] of [[true, true], [undefined, false]]) {
    const node = scripted(t);
    node.client.table('t', { expiring }).next();
    assert.equal((await node.opening(1)).expiring, sent);
  }
});

test('a list is partial after a record that is too large, and does not load again', async (t) => {
  const node = scripted(t);
  let view;
  follow(node.client, 't', { from: 'earliest' }, (next) => (view = next));
  await node.opening(1);
  node.say({ type: 'subbed', positions: {} });
  node.say({ type: 'gap', partition: 0, from: 1, to: 2, reason: 'too-large' });
  await until(() => view?.partial);
  assert.equal(node.sent('sub').length, 1);
});

for (const [name, mount] of Object.entries(SINGLE_HOOKS)) {
  for (const [hook, withKey] of [['useTable', (key) => ({ filter: { key } })], ['useTopic', (key) => ({ filter: { key } })], ['usePresence', (key) => ({ key })]]) {
    test(`${hook} of ${name} waits for its key`, async (t) => {
      const node = scripted(t);
      const it = mount((hooks, options) => hooks[hook]('t', options), { client: node.client, ...withKey(undefined) });
      t.after(it.stop);
      await until(() => it.result);
      for (let turn = 0; turn < 5; turn++) await settled();
      assert.equal(unref(it.result.state), 'connecting');
      it.set({ client: node.client, ...withKey('a') });
      const frame = await node.opening(1);
      assert.equal(frame.key ?? frame.filter?.key, 'a');

      it.set({ client: node.client, ...withKey(undefined) });
      await until(() => node.sent('unsub', 'unwatch').length === 1);
      it.set({ client: node.client, ...(hook !== 'usePresence' && { filter: {} }) });
      await node.opening(2);
    });
  }

  /** Mounts a table with the row "a". `shown` has each list that the page has got since then. */
  async function mounted(t, first) {
    const node = scripted(t, WELCOME);
    const shown = [];
    const base = { client: node.client, orderBy: '$key', limit: 1, ...first };
    const it = mount((hooks, options) => {
      const result = hooks.useTable('t', options);
      if (name === 'React') shown.push(keys(result.rows));
      return result;
    }, base);
    t.after(it.stop);
    await node.opening(1);
    node.say(rowsFrame({ a: 1 }, { reset: true }));
    const rows = () => keys(unref(it.result.rows));
    await until(() => rows() === 'a');
    shown.length = 0;
    const change = async (options) => {
      it.set({ ...base, ...options });
      await node.opening(node.sent('table').length + 1);
      await settled();
      shown.push(rows());
    };
    return { node, it, shown, rows, change };
  }

  test(`${name} keeps the rows while a higher limit loads`, async (t) => {
    const { node, it, shown, rows, change } = await mounted(t);
    await change({ limit: 2 });
    await change({ limit: 3 });
    assert.deepEqual([it.result.state, it.result.loading].map(unref), ['connecting', false]);
    node.say(rowsFrame({ a: 1, b: 2 }, { reset: true }));
    await until(() => rows() === 'a,b');
    assert.deepEqual([...new Set([...shown, rows()])], ['a', 'a,b']);
  });

  for (const keepPrevious of [undefined, true]) {
    test(`${name} ${keepPrevious ? 'keeps' : 'drops'} the rows of another filter with keepPrevious ${keepPrevious}`, async (t) => {
      const { shown, change } = await mounted(t, { keepPrevious });
      await change({ filter: { keyPrefix: 'b' } });
      assert.deepEqual([...new Set(shown)], [keepPrevious ? 'a' : '']);
    });
  }

  test(`${name} drops kept rows at a logout`, async (t) => {
    const { node, rows, change } = await mounted(t);
    await change({ limit: 2 });
    node.client.logout();
    await until(() => rows() === '');
  });
}

const ANSWERS = {
  table: [rowsFrame({ a: 1 }, { reset: true })],
  subscribe: [{ type: 'subbed', positions: {} }, { type: 'data', partition: 0, token: 't', bytes: 1, records: [{ offset: 0, key: 'a', value: '1' }] }],
  presence: [{ type: 'present', members: [{ member: 'm', key: 'a' }] }],
};

for (const [call, answers] of Object.entries(ANSWERS)) {
  test(`retry() of RxJS opens the result of ${call} again`, async (t) => {
    const node = scripted(t);
    const reader = node.client[call]('t');
    const first = firstValueFrom(from(reader).pipe(retry(2)));
    for (const attempt of [1, 2]) {
      await node.opening(attempt);
      node.say({ type: 'err', code: 'unknown-topic', text: 'not yet' });
    }
    await node.opening(3);
    answers.forEach(node.say);
    assert.equal(keys([await first].flat()), 'a');
    assert.equal(reader.error, undefined);
  });

  test(`retry() of RxJS lets timers run if ${call} fails at once`, async (t) => {
    const { client } = scripted(t);
    let errors = 0;
    const delay = () => Promise.resolve(errors++);
    const subscription = from(client[call]('t', { misspelt: true })).pipe(retry({ count: 1000, delay })).subscribe({ error: () => {} });
    await settled();
    subscription.unsubscribe();
    assert.equal(errors, 1);
  });
}

test("Vue's ref and reactive hold a client and its results", (t) => {
  const { client } = scripted(t);
  assert.equal(reactive({ client }).client.state, 'idle');
  assert.deepEqual([ref(client.table('t')).value.rows, ref(client.subscribe('t')).value.tokens, ref(client.presence('t')).value.members], [[], [], []]);
  const stream = client.stream('t', 's');
  assert.equal(ref(stream).value, stream);
});
