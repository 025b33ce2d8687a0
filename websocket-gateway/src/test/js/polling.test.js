// SPDX-License-Identifier: Apache-2.0
// Long polling, against a `fetch` that stands for a node and its proxy.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connect } from '../../main/web/client.js';
import { until } from './mock-server.js';

Math.random = () => 0; // no backoff
console.info = () => {};

const LIMITS = { frameBytes: 1 << 21, publishRecords: 256, publishBytes: 1 << 22 };

class Blocked {
  constructor() {
    queueMicrotask(() => this.onclose({ code: 1006 }));
  }
  close() {}
}

/** `intercept` may respond to a request of frames in place of the node. */
function polledNode(t, intercept = () => undefined) {
  const it = { waiting: 0, waits: [], written: [], numbers: [] };
  let outbox = [];
  let wake = () => {};
  t.mock.method(globalThis, 'fetch', async (url, { body = '' }) => {
    const { op, n, waitMs } = Object.fromEntries(new URL(url).searchParams);
    if (op === 'open') outbox = [];
    if (op === 'poll') {
      const own = outbox;
      it.waits.push(Number(waitMs));
      it.waiting++;
      if (outbox.length === 0) await new Promise((resolve) => setTimeout((wake = resolve), Number(waitMs)).unref());
      it.waiting--;
      return Response.json({ frames: own.splice(0) });
    }
    if (op !== 'send') return Response.json({ connection: 'secret' });
    const intercepted = intercept(body);
    if (intercepted) return intercepted;
    it.numbers.push(Number(n));
    for (const { type, seq, value } of body.split('\n').slice(1).map((line) => JSON.parse(line))) {
      if (type === 'hello') outbox.push({ type: 'welcome', resumed: false, limits: LIMITS });
      if (type === 'pub') outbox.push({ type: 'pubbed', seq, offset: it.written.push(value) });
    }
    wake();
    return Response.json({});
  });
  it.client = connect('ws://test/v1/socket', { WebSocket: Blocked });
  t.after(() => it.client.close());
  return it;
}

test('frames that the node has not taken are repeated, and one that is too long for a proxy fails alone', async (t) => {
  let requests = 0;
  const node = polledNode(t, (body) => (body.length > 1000 ? new Response('', { status: 413 }) : requests++ % 2 === 0 && Response.json({ again: true })));
  const results = await Promise.allSettled(['a\nb', 'x'.repeat(1000), 'c'].map((value) => node.client.publish('t', value)));
  assert.deepEqual(results.map((it) => it.value?.offset ?? it.reason.code), [1, 'too-large', 2]);
  assert.deepEqual([node.written, node.numbers], [['a\nb', 'c'], [0, 1, 2]]);
});

for (const [how, reject, failure] of [['status 403', () => new Response('', { status: 403 }), /status 403/], ['a response that the page may not read', () => Promise.reject(new TypeError('Failed to fetch')), /firewall/]]) {
  test(`records pass a firewall that rejects bodies above 8 KB with ${how}`, async (t) => {
    const node = polledNode(t, (body) => body.length > 8192 && reject());
    const values = Array.from({ length: 20 }, (none, i) => String(i).padEnd(500));
    await Promise.all(values.map((value) => node.client.publish('t', value)));
    await assert.rejects(node.client.publish('t', 'x'.repeat(9000)), failure);
    await node.client.publish('t', 'small');
    assert.deepEqual(node.written, [...values, 'small']);
    assert.ok(Math.max(...node.waits) <= 10_000);
  });
}

test('the backoff grows while connections open and no record gets through', async (t) => {
  t.mock.method(Math, 'random', () => 1 / 500);
  const timers = t.mock.method(globalThis, 'setTimeout');
  let failures = 0;
  await polledNode(t, (body) => body.includes('"pub"') && failures++ < 4 && new Response('', { status: 502 })).client.publish('t', 'x');
  assert.deepEqual(timers.mock.calls.map((it) => it.arguments[1]).filter((ms) => ms < 100), [1, 2, 4, 8]);
});

for (const [isListed, expected] of [[true, 'include'], [false, 'same-origin']]) {
  test(`a page of another origin polls with credentials: ${expected}`, async (t) => {
    const node = polledNode(t);
    globalThis.location = { origin: 'http://app.test' };
    t.after(() => delete globalThis.location);
    const { fetch: send } = globalThis;
    globalThis.fetch = (url, request) => (!isListed && request.method && request.credentials === 'include' ? Promise.reject(new TypeError('CORS')) : send(url, request));
    await node.client.publish('t', 'x');
    assert.deepEqual(new Set(send.mock.calls.slice(1).map((it) => it.arguments[1].credentials)), new Set([expected]));
  });
}

test('a hidden page holds no request', async (t) => {
  globalThis.document = { hidden: true };
  t.after(() => delete globalThis.document);
  const node = polledNode(t);
  await node.client.publish('t', 'x');
  await until(() => node.waiting === 0);
  assert.ok(Math.max(...node.waits) <= 500);
});
