// SPDX-License-Identifier: Apache-2.0
// @ts-check
// node packages.js CHECK URL [TOKEN...]: runs one check of the stock packages against a node. StockPackagesIT runs it.
import assert from 'node:assert/strict';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { MaterializedState } from '@durable-streams/state';
import { materializeSnapshotFromDurableStream, toDurableChatSessionResponse } from '@durable-streams/tanstack-ai-transport';
import { YjsServer } from '@durable-streams/y-durable-streams/server';
import { JSON_TYPE, answer, editAndOpen, produceAndRead } from './workloads.js';

const [check, node, ...tokens] = process.argv.slice(2);
const url = `${node}/v1/stream/${check}`;
const numbers = (/** @type {number} */ length) => Array.from({ length }, (_, index) => index);
const bearer = (/** @type {string} */ token) => ({ authorization: `Bearer ${token}` });

/** @type {Record<string, () => Promise<unknown>>} */
const checks = {
  largeBatches: () => produceAndRead(url, numbers(3_000).map((it) => `${it}`.padEnd(1_000, 'x'))),
  tinyMessages: () => produceAndRead(url, numbers(25_000)),
  aiSdk: () => answer({ writeUrl: url, headers: { 'Stream-TTL': '86400' } }, 2_000_000, (words) => words < 200),

  async yjs() {
    const server = new YjsServer({ dsServerUrl: node });
    await server.start();
    await editAndOpen(server, 'doc', 2_400_000);
  },

  async tanStack() {
    for (const id of numbers(10)) {
      const tokens = async function* () {
        yield { type: 'TEXT_MESSAGE_START', messageId: `m${id}`, role: 'assistant' };
        yield* numbers(600).map((it) => ({ type: 'TEXT_MESSAGE_CONTENT', messageId: `m${id}`, delta: `${it} ` }));
      };
      await toDurableChatSessionResponse({ stream: { writeUrl: url }, newMessages: [], responseStream: tokens(), mode: 'await' });
    }
    const { messages } = await materializeSnapshotFromDurableStream({ readUrl: url });
    assert.deepEqual(messages.map((it) => it.parts[0].content), Array(10).fill(`${numbers(600).join(' ')} `));
  },

  async state() {
    const changes = numbers(12_000).map((it) => ({ type: 'user', key: `${it % 6_000}`, value: { it }, headers: { operation: it < 6_000 ? 'insert' : 'update' } }));
    await produceAndRead(url, changes);
    const state = new MaterializedState();
    state.applyBatch(await (await stream({ url, live: false })).json());
    assert.equal(state.getType('user').size, 6_000);
    assert.deepEqual(state.get('user', '5999'), { it: 11_999 });
  },

  async rate() {
    const headers = bearer(tokens[0]);
    const producer = new IdempotentProducer(await DurableStream.create({ url, contentType: JSON_TYPE, headers }), 'p');
    for (const count of [700, 1]) {
      numbers(count).forEach((it) => producer.append(`${it}`));
      await producer.flush();
    }
    assert.equal((await (await stream({ url, headers, live: false })).json()).length, 701);
  },

  async autoClaim() {
    /** @type {any[]} */
    const errors = [];
    let requests = 0;
    const counting = (/** @type {any} */ address, /** @type {RequestInit | undefined} */ init) => {
      assert.ok(++requests <= 2, 'the producer claims epochs without end');
      return fetch(address, init);
    };
    const target = new DurableStream({ url, contentType: JSON_TYPE, headers: bearer(tokens[0]) });
    const producer = new IdempotentProducer(target, 'p', { autoClaim: true, fetch: counting, onError: (it) => errors.push(it) });
    producer.append('1');
    await producer.flush();
    assert.deepEqual(errors.map((it) => it.status), [401]);
  },
};

await checks[check]();
process.exit(0);
