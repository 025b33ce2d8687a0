// SPDX-License-Identifier: Apache-2.0
// The stock client writes numbers to the stream "js" and follows "py", while pages race to increment a key. StreamKillsIT
// passes the nodes' addresses, judges the output, and closes the standard input to end the writes.

import { setTimeout as sleep } from 'node:timers/promises';
import { DurableStream, IdempotentProducer, stream } from '@durable-streams/client';
import { connect } from '../../../../src/main/web/client.js';

const PAGES = 15;
const END = -1;
const nodes = process.argv.slice(2);
let isRunning = true;
process.stdin.on('end', () => (isRunning = false)).resume();

async function write() {
  let hasFailed = false;
  const handle = new DurableStream({ url: `${nodes[0]}/v1/stream/js`, contentType: 'application/json' });
  const producer = new IdempotentProducer(handle, 'writer', { onError: () => (hasFailed = true) });
  async function send(number) {
    hasFailed = false;
    producer.append(JSON.stringify(number));
    await producer.flush();
    if (!hasFailed) return true;
    await producer.restart();
    return false;
  }
  for (let number = 0; isRunning; number++) {
    if (await send(number)) console.log('acked', number);
    await sleep(100);
  }
  while (!(await send(END))) await sleep(100);
}

async function follow() {
  let offset = '-1';
  let isDone = false;
  while (!isDone) {
    try {
      const response = await stream({ url: `${nodes[0]}/v1/stream/py`, offset, live: 'sse', backoffOptions: { initialDelay: 100, maxDelay: 500, multiplier: 2 } });
      response.subscribeJson((batch) => {
        for (const number of batch.items) console.log('read', number);
        offset = batch.offset;
        isDone ||= batch.items.includes(END);
        if (isDone) response.cancel();
      });
      await response.closed;
    } catch (failure) {
      console.error(`the reader resumes at ${offset}: ${failure.message}`);
    }
    await sleep(200);
  }
}

async function increment(page) {
  const counter = connect(`${nodes[page % nodes.length]}/v1/socket`).stream('streams', 'counter');
  while (isRunning) {
    try {
      const { count } = await counter.update((last) => ({ count: (last?.count ?? 0) + 1, by: `page-${page}` }));
      console.log('counted', `page-${page}`, count);
    } catch (failure) {
      if (!['unavailable', 'unknown'].includes(failure.code)) throw failure;
      console.log('unknown', `page-${page}`);
    }
    // All writers wake at the same time, so that they race.
    await sleep(3000 - (Date.now() % 3000));
  }
}

await Promise.all([write(), follow(), ...Array.from({ length: PAGES }, (none, page) => increment(page))]);
process.stdout.write('', () => process.exit(0));
