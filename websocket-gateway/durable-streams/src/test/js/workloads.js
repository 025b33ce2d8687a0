// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Uses the stock packages with their default options. Each function throws if something is lost or repeated.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { createDurableChatTransport, toDurableStreamResponse } from '@durable-streams/aisdk-transport';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { YjsProvider } from '@durable-streams/y-durable-streams';
import * as Y from 'yjs';

export const JSON_TYPE = 'application/json';

/** @param {() => unknown} condition */
export async function until(condition) {
  while (!(await condition())) await sleep(50);
}

/**
 * Appends messages with an idempotent producer, and reads them back in one call.
 * @param {string} url
 * @param {unknown[]} messages
 * @param {(index: number) => Promise<unknown> | undefined} [pause]
 */
export async function produceAndRead(url, messages, pause) {
  /** @type {Error[]} */
  const errors = [];
  const producer = new IdempotentProducer(await DurableStream.create({ url, contentType: JSON_TYPE }), 'p', { onError: (it) => errors.push(it) });
  for (const [index, message] of messages.entries()) {
    producer.append(JSON.stringify(message));
    const paused = pause?.(index);
    if (paused) await paused;
  }
  await producer.flush();
  assert.deepEqual(errors, []);
  const response = await stream({ url, live: false });
  // json() passes all messages as the arguments of one call, which overflows the stack. The guide has this workaround.
  const read = messages.length <= 100_000 ? await response.json() : JSON.parse(await response.text());
  assert.equal(read.length, messages.length);
  assert.ok(JSON.stringify(read) === JSON.stringify(messages), 'the messages differ');
}

/**
 * Writes an answer as an application's server does, and follows it as its page does.
 * @param {{ writeUrl: string, readUrl?: string, headers?: Record<string, string> }} target
 * @param {number} imageBytes 0 for an answer without an image
 * @param {(words: number) => Promise<boolean> | boolean} hasMore
 */
export async function answer(target, imageBytes, hasMore) {
  /** @type {unknown[]} */
  const sent = [];
  async function* chunks() {
    yield { type: 'text-start', id: 't' };
    for (let word = 0; await hasMore(word); word++) {
      yield { type: 'text-delta', id: 't', delta: `wörd${word} ` };
      if (word === 5 && imageBytes) yield { type: 'file', mediaType: 'image/png', url: `data:image/png;base64,${Buffer.alloc(imageBytes, 'pixel').toString('base64')}` };
    }
    yield { type: 'text-end', id: 't' };
  }
  async function* source() {
    for await (const chunk of chunks()) {
      sent.push(chunk);
      yield chunk;
    }
  }
  const transport = createDurableChatTransport({ api: 'http://localhost/chat', fetchClient: () => toDurableStreamResponse({ source: source(), stream: target }) });
  const received = [];
  for await (const chunk of await transport.sendMessages({ trigger: 'submit-message', chatId: 'c', messageId: undefined, messages: [], abortSignal: undefined })) received.push(chunk);
  if (received.length !== sent.length) {
    const stored = await (await stream({ url: target.writeUrl, headers: target.headers, live: false })).json();
    assert.fail(`${target.writeUrl}: ${sent.length} chunks were sent, ${stored.length} are stored, and ${received.length} have arrived`);
  }
  assert.ok(JSON.stringify(received) === JSON.stringify(sent), `the chunks of ${target.writeUrl} differ`);
}

/**
 * Opens a document, and returns when the provider says that it is in sync.
 * @param {string} server a YjsServer
 * @param {string} docId
 */
async function open(server, docId) {
  const doc = new Y.Doc();
  const provider = new YjsProvider({ doc, baseUrl: `${server}/v1/yjs/test`, docId });
  await new Promise((resolve, reject) => {
    provider.on('synced', (isSynced) => isSynced && resolve(undefined));
    provider.on('error', reject);
  });
  // After an error the provider drops edits, and the caller would wait for them in vain.
  provider.on('error', (error) => Promise.reject(error));
  return { text: doc.getText('text'), provider };
}

/**
 * Grows a document through several snapshots, and opens it a second time.
 * @param {import('@durable-streams/y-durable-streams/server').YjsServer} server
 * @param {string} docId
 * @param {number} bytes
 * @param {() => Promise<unknown> | undefined} [pause]
 */
export async function editAndOpen(server, docId, bytes, pause) {
  const first = await open(server.url, docId);
  const state = () => server.getDocumentState('test', docId);
  const snapshots = new Set();
  while (first.text.length < bytes) {
    first.text.insert(first.text.length, `${first.text.length} `.padEnd(50_000, 'lorem ipsum '));
    await first.provider.flush();
    await until(() => !state()?.compacting);
    snapshots.add(state()?.snapshotOffset);
    await pause?.();
  }
  snapshots.delete(null);
  assert.ok(snapshots.size >= Math.floor(bytes / 1_100_000), `${snapshots.size} snapshots`);
  const second = await open(server.url, docId);
  assert.equal(second.text.length, first.text.length);
  assert.ok(second.text.toString() === first.text.toString(), 'the documents differ');
  second.text.insert(0, 'live ');
  await until(() => first.text.toString().startsWith('live '));
}

/**
 * Edits a document without waiting for the responses, as a user does. A second provider follows it, and a third opens it at the end.
 * @param {import('@durable-streams/y-durable-streams/server').YjsServer} server
 * @param {string} docId
 * @param {() => Promise<boolean>} hasMore
 */
export async function typeAndWatch(server, docId, hasMore) {
  const writer = await open(server.url, docId);
  const watcher = await open(server.url, docId);
  while (await hasMore()) writer.text.insert(writer.text.length, `${writer.text.length} `);
  await writer.provider.flush();
  const late = await open(server.url, docId);
  assert.equal(late.text.toString(), writer.text.toString());
  await until(() => watcher.text.toString() === writer.text.toString());
}
