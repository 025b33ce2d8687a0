// SPDX-License-Identifier: Apache-2.0
// @ts-check
// node restart.js ANSWERS DOCUMENT_BYTES MESSAGES URL...: keeps the stock packages busy until its input ends, and then checks
// their results. StreamRestartsIT restarts the nodes meanwhile.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { YjsServer } from '@durable-streams/y-durable-streams/server';
import { answer, editAndOpen, produceAndRead } from './workloads.js';

const [answers, documentBytes, messages] = process.argv.slice(2, 5).map(Number);
const nodes = process.argv.slice(5);
let isRestarting = true;
process.stdin.on('end', () => (isRestarting = false)).resume();
const pause = (/** @type {number} */ ms) => (isRestarting ? sleep(ms) : undefined);

/** Starts a load balancer that tries the next node if one is down or stopping. The stock producer retries nothing itself. */
async function startBalancer() {
  let current = 0;
  const server = createServer(async (request, response) => {
    const body = await buffer(request);
    const headers = Object.entries(request.headers).filter(([name]) => /^(content-type|stream-|producer-)/.test(name));
    for (let node = current; ; node = (node + 1) % nodes.length) {
      const reply = await fetch(nodes[node] + request.url, { method: request.method, headers: /** @type {[string, string][]} */ (headers), body: body.length ? body : undefined }).catch(() => null);
      if (reply && reply.status !== 503) {
        current = node;
        response.writeHead(reply.status, [...reply.headers].filter(([name]) => /^(content-type|stream-|producer-)/.test(name)).flat());
        try {
          for await (const piece of reply.body ?? []) response.write(piece);
          response.end();
        } catch {
          response.destroy();
        }
        return;
      }
      await sleep(50);
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  return `http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`;
}

const balancer = await startBalancer();
const yjs = new YjsServer({ dsServerUrl: balancer });
await yjs.start();
const writing = new Set();

await Promise.all([
  editAndOpen(yjs, 'doc', documentBytes, () => pause(1_000)),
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
