// SPDX-License-Identifier: Apache-2.0
// Measures the client behind a slow link: node slow-link.js http://localhost:8080/ [table] [backlog] [upload] [signals]
// The node needs http.authentication=basic and the user shop:secret. The link is a proxy with an unbounded queue and 50 ms of delay each way.

import { connect as dial, createServer } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { connect } from '../../main/web/client.js';
import { follow } from '../../main/web/feed.js';
import { NODE, backend, createTopic, numbers, tokenFor, until } from './real-node.js';

const DELAY_MS = 50;
const PACKET_BYTES = 1400;

function relay(from, to, kbits) {
  let freeAt = 0;
  let last = Promise.resolve();
  from.on('data', (chunk) => {
    for (let i = 0; i < chunk.length; i += PACKET_BYTES) {
      const packet = chunk.subarray(i, i + PACKET_BYTES);
      const dueAt = (freeAt = Math.max(freeAt, performance.now()) + (8 * packet.length) / kbits) + DELAY_MS;
      last = last.then(() => sleep(Math.max(0, dueAt - performance.now()))).then(() => to.write(packet));
    }
  });
  for (const event of ['close', 'error']) from.on(event, () => to.destroy());
}

async function behindLink(name, kbits) {
  const it = { topic: `${name}-${process.pid}`, sockets: [], online: Promise.resolve() };
  await createTopic(it.topic, 3);
  const proxy = createServer({ noDelay: true }, (page) => {
    const node = dial({ port: Number(new URL(NODE).port), host: new URL(NODE).hostname, noDelay: true });
    it.sockets.push(page);
    relay(page, node, kbits);
    relay(node, page, kbits);
  });
  await new Promise((resolve) => proxy.listen(0, '127.0.0.1', resolve));
  it.client = connect(`ws://127.0.0.1:${proxy.address().port}/v1/socket`, { WebSocket, token: () => it.online.then(() => tokenFor(name, [{ topic: it.topic }])) });
  it.publishMs = (value = 'hello') => timed(() => it.client.publish(it.topic, value, { key: 'chat' }));
  it.follow = (options) => follow(it.client, it.topic, options, (view) => (it.view = view));
  /** Writes 10,000 keys, which take about 2 MB on the link. */
  it.fill = async () => {
    for (let at = 0; at < 10_000; at += 250) await backend(`topics/${it.topic}/records`, numbers(at, at + 250).map((n) => ({ key: `k${n}`, value: { n, text: 'x'.repeat(100) } })));
  };
  await it.publishMs();
  return it;
}

async function timed(action) {
  const begin = performance.now();
  await action();
  return Math.round(performance.now() - begin);
}

/** Publishes twice a second while the condition holds. */
async function acknowledgements(it, condition) {
  const times = [];
  const tookMs = await timed(async () => {
    for (; condition(times.length); await sleep(500)) times.push(await it.publishMs());
  });
  times.sort((a, b) => a - b);
  return { tookMs, writes: times.length, medianAckMs: times[times.length >> 1], maxAckMs: times.at(-1) };
}

const CASES = {
  async table() {
    const it = await behindLink('table', 400);
    await it.fill();
    it.follow({ mode: 'latest-per-key', from: 'earliest' });
    return { ...(await acknowledgements(it, () => it.view?.loading !== false)), rows: it.view.records.length };
  },
  async backlog() {
    const it = await behindLink('backlog', 400);
    it.follow({ from: { last: 100 } });
    await until(() => it.view?.state === 'live');
    it.sockets.at(-1).destroy();
    await (it.online = it.fill());
    return { liveAfterMs: await timed(() => until(() => it.view.state === 'live')), oldest: Math.min(...it.view.records.map(({ json }) => json.n)) };
  },
  async upload() {
    const it = await behindLink('upload', 64);
    return { ackMs: await Promise.all([it.publishMs('x'.repeat(600_000)), it.publishMs()]), connections: it.sockets.length };
  },
  async signals() {
    const it = await behindLink('signals', 10_000);
    const room = it.client.presence(it.topic, { data: {} });
    await room.next();
    const timer = setInterval(() => room.send({ x: 1 }), 1000 / 144);
    return acknowledgements(it, (writes) => writes < 60).finally(() => clearInterval(timer));
  },
};

await Promise.all(process.argv.slice(3).map(async (name) => console.log(name, await CASES[name]())));
process.exit();
