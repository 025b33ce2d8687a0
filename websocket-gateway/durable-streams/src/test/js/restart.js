// SPDX-License-Identifier: Apache-2.0
// @ts-check
// node restart.js ANSWERS DOCUMENT_BYTES MESSAGES BALANCER_URL NODE_URL...: keeps the stock packages busy until its input ends,
// and then checks their results. StreamRestartsIT restarts the nodes meanwhile.
import { setTimeout as sleep } from 'node:timers/promises';
import { YjsServer } from '@durable-streams/y-durable-streams/server';
import { answer, editAndOpen, produceAndRead, typeAndWatch } from './workloads.js';

const [answers, documentBytes, messages] = process.argv.slice(2, 5).map(Number);
const [balancer, ...nodes] = process.argv.slice(5);
let isRestarting = true;
process.stdin.on('end', () => (isRestarting = false)).resume();
const pause = (/** @type {number} */ ms) => (isRestarting ? sleep(ms) : undefined);

const yjs = new YjsServer({ dsServerUrl: balancer });
await yjs.start();
// The providers share this event loop. After it was busy for 5 s, the server would close a connection that has a new request.
/** @type {any} */ (yjs).server.keepAliveTimeout = 0;
const writing = new Set();

await Promise.all([
  editAndOpen(yjs, 'doc', documentBytes, () => pause(1_000)),
  typeAndWatch(yjs, 'typed', async () => {
    await pause(200);
    return isRestarting;
  }),
  produceAndRead(`${balancer}/v1/stream/numbers`, Array.from({ length: messages }, (_, index) => index), (index) => (index % 100 === 99 ? pause(300) : undefined)),
  // Each answer is written through one node and read through another, without a balancer.
  ...Array.from({ length: answers }, (_, index) => {
    const [writeUrl, readUrl] = [index, index + 1].map((it) => `${nodes[it % nodes.length]}/v1/stream/answer-${index}`);
    return answer({ writeUrl, readUrl }, index % 10 === 0 ? 2_000_000 : 0, async (words) => {
      if (!writing.has(index) && writing.add(index).size === answers) console.log('started');
      await pause(10 * answers);
      return isRestarting || words < 10;
    });
  }),
]);
process.exit(0);
