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
  const outbox = [];
  let wake = () => {};
  t.mock.method(globalThis, 'fetch', async (url, { body = '' }) => {
    const { op, n, waitMs } = Object.fromEntries(new URL(url).searchParams);
    if (op === 'poll') {
      it.waits.push(Number(waitMs));
      it.waiting++;
      if (outbox.length === 0) await new Promise((resolve) => setTimeout((wake = resolve), Number(waitMs)).unref());
      it.waiting--;
      return Response.json({ frames: outbox.splice(0) });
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

test('a hidden page holds no request', async (t) => {
  globalThis.document = { hidden: true };
  t.after(() => delete globalThis.document);
  const node = polledNode(t);
  await node.client.publish('t', 'x');
  await until(() => node.waiting === 0);
  assert.ok(Math.max(...node.waits) <= 500);
});
