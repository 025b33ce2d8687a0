// SPDX-License-Identifier: Apache-2.0
// Live pages, searches and totals, single queries, and pages that a server has rendered.

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { test } from 'node:test';
import { createElement } from 'react';
import { renderToString } from 'react-dom/server';
import { connect } from '../../main/web/client.js';
import { SINGLE_HOOKS, inReact, inVue, unref } from './frameworks.js';
import { push, rowsFrame, scripted, settled, until } from './mock-server.js';
import { PagingNode, seeded } from './model/paging-node.js';

Math.random = () => 0; // no backoff

const PAGING = () => ({ features: ['paging', 'queries', 'table'], user: 'User:ANONYMOUS' });
const ids = (rows) => rows.map((it) => it.id);

/** Returns a node with the rows r0, r1 and so on, and a live table on it. */
async function paged(t, count, limit) {
  const node = new PagingNode(t);
  for (let i = 0; i < count; i++) node.write(`r${i}`, 10 * i);
  const table = node.client.table('t', { orderBy: 'n', limit, total: true });
  const stop = table.subscribe({ error: () => {} });
  await node.flush();
  const loadMore = (rows) => Promise.all([table.loadMore(rows), node.flush()]);
  return { node, table, loadMore, stop };
}

test('a list grows beyond 10,000 rows with few subscriptions, and loads each row only a few times', async (t) => {
  const { node, table, loadMore } = await paged(t, 10_500, 70);
  for (let pages = 2; table.hasMore; pages++) {
    await loadMore();
    assert.equal(table.size, 70 * pages);
  }
  assert.deepEqual([ids(table.rows), table.total, table.get('a/r10499').json.n], [ids(node.rows), 10_500, 104_990]);
  assert.ok(node.mostTables <= 15 && node.sentRows < 6 * 10_500, `${node.mostTables} tables, ${node.sentRows} rows`);
  await table.return();
  assert.deepEqual([node.tables.size, table.size], [0, 10_500]);
});

for (let seed = 1; seed <= 6; seed++) {
  test(`pages have no gap and no repeat while rows move and frames are late, seed ${seed}`, async (t) => {
    const random = seeded(seed);
    const { node, table, loadMore } = await paged(t, 150, 4);
    // The rows "r" never change. The rows "m" move, vanish and change their party.
    const fixed = ids(node.rows);
    for (let step = 0; step < 1500; step++) {
      const action = random(300);
      const open = [...node.tables.keys()];
      if (action < 50) node.write(`m${random(25)}`, random(6) === 0 ? null : random(1500), 'ab'[random(2)]);
      else if (action < 70) table.loadMore();
      else if (action === 70) node.sockets.at(-1).close(1006);
      else if (open.length > 0) node.send(open[random(open.length)], 1 + random(30));
      await (action === 70 ? until(() => table.state === 'reconnecting' && node.client.state === 'connected' && open.some((id) => !node.tables.get(id)?.isStarted)) : new Promise((resolve) => process.nextTick(resolve)));
      const shown = ids(table.rows);
      const unchanged = shown.filter((id) => id[0] === 'r');
      assert.deepEqual([unchanged, new Set(shown).size, shown.length > 0], [fixed.slice(0, unchanged.length), shown.length, true], `step ${step}`);
    }
    await node.flush();
    assert.ok(table.size > 20, `only ${table.size} rows`);
    assert.deepEqual(table.rows.map((it) => [it.id, it.json.n]), node.rows.slice(0, table.size).map((it) => [it.id, it.n]));
    while (table.hasMore) await loadMore(40);
    assert.deepEqual([ids(table.rows), table.total, table.state, table.loadingMore], [ids(node.rows), node.rows.length, 'live', false]);
  });
}

test('a page that the node refuses leaves the list live, and can be loaded later', async (t) => {
  const { node, table, loadMore } = await paged(t, 9, 2);
  await loadMore();
  node.maxTables = 4;
  await assert.rejects(loadMore(), { code: 'limit' });
  node.write('new', 1);
  await node.flush();
  assert.deepEqual([ids(table.rows).join(), table.state, table.moreError.code, node.tables.size], ['r0,new,r1,r2,r3', 'live', 'limit', 3]);
  node.maxTables = 128;
  await loadMore();
  assert.deepEqual([table.size, table.moreError], [7, undefined]);
});

test('a list falls back to its first page when its cursors become invalid', async (t) => {
  const { node, table, loadMore } = await paged(t, 9, 2);
  await loadMore();
  push(node.sockets[0], { type: 'err', id: [...node.tables.keys()][1], code: 'bad-frame', text: 'a cursor of other types' });
  assert.deepEqual([ids(table.rows).join(), table.state, table.hasMore, table.moreError.code], ['r0,r1', 'live', true, 'bad-frame']);
  await loadMore();
  assert.equal(table.size, 4);
});

test('pages close with the last observer and return with the next, and a logout removes them', async (t) => {
  const { node, table, loadMore, stop } = await paged(t, 9, 2);
  await loadMore();
  stop();
  assert.equal(node.tables.size, 0);
  table.subscribe({ error: () => {} });
  node.write('r3', 1);
  await node.flush();
  assert.deepEqual([ids(table.rows).join(), table.state], ['r0,r3,r1,r2,r4', 'live']);
  const more = table.loadMore();
  await settled();
  node.client.logout();
  await assert.rejects(more, { code: 'logged-out' });
  assert.deepEqual([table.rows, table.total], [[], undefined]);
});

test('keys with a slash are different rows in a topic, and one row in a view', async (t) => {
  for (const [view, expected] of [[undefined, ['a/1', 'b/1']], [true, ['1']]]) {
    const node = scripted(t, PAGING);
    const table = node.client.table('t');
    table.next();
    await node.opening(1);
    node.say(rowsFrame({ 'a/1': 1 }, { reset: true, view }));
    node.say(rowsFrame({ 'b/1': 2 }));
    const restored = node.client.table('t', { restore: JSON.parse(JSON.stringify(table.save())) });
    restored.next();
    assert.deepEqual([ids(table.rows), table.size, table.rows.at(-1).json, ids(restored.rows)], [expected, expected.length, 2, expected]);
  }
});

test('alternatives are converted like any filter, and a blank search is left out', async (t) => {
  const node = scripted(t, PAGING);
  node.client.table('t', { filter: { or: [{ keyJson: 7n }, { and: [{ json: { a: { in: new Set([new Date(0)]) } } }] }] }, search: ' ', searchIn: 'a' }).next();
  const { filter, search, searchIn } = await node.opening(1);
  assert.deepEqual([filter, search, searchIn], [{ or: [{ keyJson: { $: 7 } }, { and: [{ json: { a: { in: ['1970-01-01T00:00:00.000Z'] } } }] }] }, undefined, undefined]);
  await assert.rejects(node.client.table('t', { filter: { or: [{ keyJson: undefined }] } }).next(), /keyJson within "or"/);
});

for (const options of [{ search: 'a' }, { countBy: 'a' }, { sum: 'a' }, { filter: { or: [{ json: { a: 1 } }] } }]) {
  test(`${JSON.stringify(options)} fails on a node that is too full`, async (t) => {
    const node = scripted(t, PAGING);
    const first = node.client.table('t', options).next();
    await node.opening(1);
    node.say({ type: 'err', code: 'limit', text: 'no' });
    await assert.rejects(first, { code: 'limit', message: /^no$/ });
  });
}

test('query says that a proxy does not pass its route', async (t) => {
  const node = scripted(t, PAGING);
  t.mock.method(globalThis, 'fetch', async () => new Response('Not Found', { status: 404 }));
  await assert.rejects(node.client.query('t'), /query\(\) needs a proxy that passes its route/);
});

const response = (values, fields) => Response.json({ rows: rowsFrame(values).rows, view: true, partial: false, warnings: [], next: null, ...fields });

test('a query fills its limit from several responses, without a socket', async (t) => {
  const responses = [response({ 'a/1': 1 }, { total: 9, sums: { n: '3' }, next: 'one' }), response({ 'a/2': 2, 'a/3': 3 }, { next: 'three', partial: true })];
  const fetch = t.mock.method(globalThis, 'fetch', async () => responses.shift());
  const client = connect('ws://test/v1/socket', { WebSocket: null });
  const { rows, total, sums, next, partial } = await client.query('t', { limit: 3, sum: 'n', after: null });
  assert.deepEqual([ids(rows), total, sums, next, partial], [['1', '2', '3'], 9, { n: '3' }, 'three', true]);
  assert.deepEqual(fetch.mock.calls.map((it) => JSON.parse(it.arguments[1].body)), [{ limit: 3, sum: 'n' }, { limit: 2, after: 'one', total: false }]);

  await assert.rejects(client.query('t', { offset: 50 }), /query has no option "offset"/);
  fetch.mock.mockImplementation(() => new Promise(() => {}));
  const abort = new AbortController();
  const pending = client.query('t', { signal: abort.signal });
  abort.abort();
  await assert.rejects(pending, { name: 'AbortError' });
});

/** Returns the result of a query as a page gets it from its server. */
async function fromServer(t, options) {
  t.mock.method(globalThis, 'fetch', async () => response({ 'a/1': 1, 'a/2': 2 }, { total: 9, next: 'two' }));
  return JSON.parse(JSON.stringify(await connect('ws://test', { WebSocket: null }).query('t', options)));
}

test('React and Vue render the initial rows on a server, unless they are of another filter', async (t) => {
  const require = createRequire(import.meta.url);
  const client = connect('ws://test', { WebSocket: null });
  const initial = await fromServer(t, { filter: { json: { a: 1, b: new Date(0) } }, orderBy: 'n' });
  for (const [a, expected] of [[1, '1,2 9 true false'], [2, ' undefined false true']]) {
    const options = { client, initial, filter: { json: { b: new Date(0), a } }, orderBy: ['n'], search: '', limit: 2 };
    const text = ({ rows, total, hasMore, loading }) => `${unref(rows).map((it) => it.payload)} ${unref(total)} ${unref(hasMore)} ${unref(loading)}`;
    assert.equal(renderToString(createElement(() => text(inReact.useTable('t', options)))), expected);
    const setup = () => text.bind(null, inVue.useTable('t', options));
    assert.equal(await require('vue/server-renderer').renderToString(require('vue').createSSRApp({ setup })), expected);
  }
});

for (const [name, mount] of Object.entries(SINGLE_HOOKS)) {
  /** `shown` has each different list that the page has got. */
  function mounted(t, base) {
    const shown = [];
    const note = (rows) => shown.at(-1) === ids(rows).join() || shown.push(ids(rows).join());
    const it = mount((hooks, options) => {
      const result = hooks.useTable('t', options);
      if (name === 'React') note(result.rows);
      else createRequire(import.meta.url)('vue').watchEffect(() => note(result.rows.value));
      return result;
    }, base);
    t.after(it.stop);
    return { shown, get: (field) => unref(it.result?.[field]), set: (options) => it.set({ ...base, ...options }) };
  }

  test(`${name} continues from the initial rows with live pages, and never shows them again`, async (t) => {
    const node = new PagingNode(t);
    for (const n of [1, 2, 3, 4, 5]) node.write(String(n), n);
    const options = { orderBy: 'n', limit: 2, total: true };
    const { shown, get, set } = mounted(t, { client: node.client, initial: await fromServer(t, options), ...options });
    await until(() => node.tables.size === 1);
    const more = get('loadMore')({ type: 'click' });
    await until(() => get('loadingMore'));
    await Promise.all([more, node.flush()]);
    await until(() => get('rows').length === 4 && !get('loadingMore'));
    assert.deepEqual([shown, get('total'), get('hasMore')], [['1,2', '1,2,3,4'], 5, true]);
    for (const filter of [{ keyPrefix: 'b' }, undefined]) {
      set({ filter });
      await until(() => [...node.tables.values()].some(({ frame }) => frame.limit && !frame.after && Boolean(frame.filter) === Boolean(filter)));
    }
    assert.deepEqual([shown.slice(2), node.tables.size], [[''], 1]);
  });

  test(`${name} drops the initial rows at a logout`, async (t) => {
    const node = scripted(t, PAGING);
    const { shown } = mounted(t, { client: node.client, initial: await fromServer(t, { orderBy: 'n' }), orderBy: 'n' });
    await node.opening(1);
    node.client.logout();
    await until(() => shown.join(';') === '1,2;');
  });

  test(`${name} keeps rows, counts and sums while the user types or sorts`, async (t) => {
    const node = scripted(t, PAGING);
    const { shown, get, set } = mounted(t, { client: node.client, search: '', limit: 5, countBy: 's', sum: ['n'] });
    const { limit, countBy, sum } = await node.opening(1);
    assert.deepEqual([limit, countBy, sum], [5, 's', ['n']]);
    node.say(rowsFrame({ a: 1, b: 2 }, { reset: true, ranks: ['1', '2'], counts: [{ value: 'x', count: 2 }], sums: { n: '3' }, next: null }));
    node.say(rowsFrame({}, { sums: { n: '4' } }));
    await until(() => get('sums')?.n === '4');
    set({ search: 'b' });
    await node.opening(2);
    set({ search: 'be', orderBy: 'n' });
    assert.equal((await node.opening(3)).search, 'be');
    assert.deepEqual(['counts', 'sums', 'stale', 'loading'].map(get), [[{ value: 'x', count: 2 }], { n: '4' }, true, false]);
    node.say(rowsFrame({ b: 2 }, { reset: true, ranks: ['2'], counts: [], sums: { n: '2' }, next: null }));
    await until(() => shown.at(-1) === 'b');
    assert.deepEqual([shown, get('stale'), get('hasMore')], [['', 'a,b', 'b'], false, false]);
  });

  test(`${name} loads more of the rows that changed last, if there is no order`, async (t) => {
    const node = scripted(t, PAGING);
    const { shown, get } = mounted(t, { client: node.client, limit: 2 });
    await node.opening(1);
    node.say(rowsFrame({ a: 1, b: 2, c: 3 }, { reset: true }));
    await until(() => get('hasMore'));
    await get('loadMore')();
    await until(() => shown.at(-1) === 'a,b,c');
    assert.equal(get('hasMore'), false);
  });
}
