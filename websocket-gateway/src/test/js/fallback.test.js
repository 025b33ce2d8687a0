// SPDX-License-Identifier: Apache-2.0
// The browser's client behind a proxy that lets no WebSocket through, before a small server that speaks the HTTP part of the protocol.

import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { after, test } from 'node:test';
import WebSocket, { WebSocketServer } from 'ws';
import { connect } from '../../main/web/client.js';

console.info = () => {};
const servers = [];
after(() => servers.forEach((it) => it.closeAllConnections() ?? it.close()));

/** As the server writes it: version, topic id, then partition, epoch, offset and time for each place. */
function token(...places) {
  const bytes = Buffer.alloc(17 + 24 * places.length, 0);
  bytes[0] = 1;
  places.forEach(([partition, offset], i) => {
    bytes.writeInt32BE(partition, 17 + 24 * i);
    bytes.writeBigInt64BE(BigInt(offset), 17 + 24 * i + 8);
  });
  return bytes.toString('base64url');
}

function data(partition, offset, mark) {
  return `data: ${JSON.stringify({ partition, offset, timestamp: 1, key: null, value: `${partition}/${offset}` })}\n${mark ? `id: ${mark}\n` : ''}\n`;
}

/** A server whose routes for records are given; WebSockets get 426 until `lets` is set. */
async function serverThat({ stream, write, type = 'text/event-stream', open = (port) => connect(`ws://127.0.0.1:${port}/v1/socket`, { WebSocket }) }) {
  const it = { lets: false };
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://x');
    if (request.headers.upgrade) return response.writeHead(426).end();
    if (request.method === 'HEAD' || !pathname.endsWith('/records')) return response.setHeader('content-type', type).end();
    if (request.method === 'GET') return stream(response, searchParams, request.headers);
    let body = '';
    for await (const piece of request) body += piece;
    return write(response, JSON.parse(body));
  });
  const sockets = new WebSocketServer({ noServer: true, handleProtocols: () => 'tailrace.v1.json' });
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => {}); // the client may abort a handshake
    if (it.lets) sockets.handleUpgrade(request, socket, head, (opened) => it.lets(opened));
    else socket.end('HTTP/1.1 426 Upgrade Required\r\nconnection: close\r\n\r\n', () => it.refused?.());
  });
  servers.push(server);
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  it.client = open(server.address().port);
  return it;
}

test('records come by server-sent events, each once, though a stream breaks within a run', async () => {
  const asked = [];
  const { client } = await serverThat({
    stream: (response, query, headers) => {
      asked.push([query.get('from'), headers['last-event-id']]);
      response.write(`event: begin\ndata: {"topicId":"x"}\nid: ${token([0, 0], [1, 5])}\n\n`);
      if (asked.length > 1) return response.write(data(0, 1) + ':\n' + data(0, 2, token([0, 3], [1, 6])));
      response.write(data(1, 5, token([0, 0], [1, 6])) + data(0, 0, token([0, 1], [1, 6])) + data(0, 1));
      return setTimeout(() => response.destroy(), 50);
    },
  });
  const seen = [];
  for await (const { value } of client.subscribe('a topic', { from: { last: 3 } })) if (seen.push(value) === 4) break;
  assert.deepEqual(seen, ['1/5', '0/0', '0/1', '0/2']);
  assert.deepEqual(asked[0], ['{"last":3}', undefined]);
  const places = Buffer.from(asked[1][1], 'base64url');
  assert.deepEqual([places.readInt32BE(17), places.readBigInt64BE(25), places.readInt32BE(41), places.readBigInt64BE(49)], [0, 1n, 1, 6n]);
  client.close();
});

test('a client with a relative address falls back too, and takes a new token there', async () => {
  const logins = [];
  const { client } = await serverThat({
    open: (port) => {
      globalThis.location = { href: `http://127.0.0.1:${port}/app/` };
      const opened = connect('/rt/v1/socket', { WebSocket, token: 'old' });
      delete globalThis.location;
      return opened;
    },
    stream: (response, query, headers) => {
      logins.push(headers.authorization);
      response.write(`event: begin\ndata: {}\nid: ${token([0, 0])}\n\n${data(0, 0, token([0, 1]))}`);
    },
  });
  const first = client.subscribe('t');
  await first.next();
  await client.refreshToken('new');
  await first.next(); // an open stream continues with the new token
  await client.subscribe('t').next();
  assert.deepEqual(logins, ['Bearer old', 'Bearer new', 'Bearer new']);
  client.close();
});

test('records are written in order, and a wrong one fails alone', async () => {
  const written = [];
  const { client } = await serverThat({
    write: (response, records) => {
      if (records.some(({ partition }) => partition < 0)) return response.writeHead(400).end('{"code":"bad-frame","retriable":false,"text":"bad partition"}');
      const results = records.map(({ value }) => ({ partition: 0, offset: written.push(value) - 1 }));
      return response.end(JSON.stringify({ results }));
    },
  });
  const all = await Promise.allSettled([client.publish('t', 'a'), client.publish('t', 'b', { partition: -1 }), client.publish('t', 'c')]);
  assert.deepEqual(all.map((it) => it.value?.offset ?? it.reason.code), [0, 'bad-frame', 1]);
  assert.deepEqual(written, ['a', 'c']);
  client.close();
});

test('a record whose answer is lost is not written twice; the program learns that its fate is not known', async () => {
  const written = [];
  const { client } = await serverThat({
    write: (response, records) => {
      written.push(...records.map((it) => it.value));
      return written.length === 1 ? response.destroy() : response.end('{"results":[{"partition":0,"offset":1}]}');
    },
  });
  await assert.rejects(client.publish('t', 'a'), { code: 'unknown', retriable: true });
  assert.deepEqual(await client.publish('t', 'b'), { partition: 0, offset: 1 });
  assert.deepEqual(written, ['a', 'b']);
  client.close();
});

test('what needs a WebSocket, or one connection too many, is rejected with the reason', async () => {
  const { client } = await serverThat({ stream: (response) => response.write(`event: begin\ndata: {}\nid: ${token([0, 0])}\n\n`) });
  await assert.rejects(client.subscribe('t', { group: 'g' }).next(), { code: 'unsupported', message: /groups need a WebSocket/ });
  await assert.rejects(client.share('t', { group: 'g' }).next(), /groups need a WebSocket/);
  const waiting = Array.from({ length: 4 }, () => client.subscribe('t').next());
  await assert.rejects(client.subscribe('t').next(), { code: 'limit', message: /4 subscriptions, counting each presence/ });
  client.close();
  await Promise.all(waiting);
});

test('a record without an answer waits for a WebSocket, as the server knows it again only there', async (t) => {
  t.mock.method(Math, 'random', () => 0);
  const server = await serverThat({ write: () => assert.fail('written a second time') });
  const open = (answer) => (socket) => socket.on('message', (text) => {
    const { type, seq, producer } = JSON.parse(text);
    if (type === 'hello') socket.send(JSON.stringify({ type: 'welcome', limits: { frameBytes: 1000, publishRecords: 9, publishBytes: 1000 }, resumed: Boolean(producer) }));
    if (type === 'pub') answer(socket, seq);
  });
  let refusals = 0;
  server.refused = () => {
    if (++refusals === 5) server.lets = open((socket, seq) => socket.send(JSON.stringify({ type: 'pubbed', seq, partition: 0, offset: 7 })));
  };
  server.lets = open((socket) => {
    server.lets = false;
    socket.send('{"type":"producer","producer":"1"}');
    socket.close();
  });
  assert.deepEqual(await server.client.publish('t', 'x'), { partition: 0, offset: 7 });
  server.client.close();
});

test('a WebSocket that opens and stays silent counts as blocked', async (t) => {
  const { setTimeout: later } = globalThis;
  t.mock.method(globalThis, 'setTimeout', (run, ms, ...rest) => later(run, ms >= 10_000 ? 30 : ms, ...rest)); // no test waits for 10 s
  const server = await serverThat({ stream: (response) => response.write(`event: begin\ndata: {}\nid: ${token([0, 0])}\n\n${data(0, 0, token([0, 1]))}`) });
  server.lets = () => {};
  assert.equal((await server.client.subscribe('t').next()).value.value, '0/0');
  server.client.close();
});

test('a server that answers every address with its page does not count as connected', async (t) => {
  const server = await serverThat({ type: 'text/html', stream: (response) => response.setHeader('content-type', 'text/html').end('<!doctype html>') });
  t.after(() => server.client.close());
  const states = [];
  await new Promise((resolve) => {
    server.client.onState((state) => states.push(state) === 2 && resolve());
    server.client.subscribe('t').next().catch(() => {});
  });
  assert.deepEqual(states, ['connecting', 'reconnecting']);
});

test('the client returns to a WebSocket as soon as one gets through', async () => {
  const online = new Set();
  globalThis.addEventListener = (type, call) => type === 'online' && online.add(call);
  globalThis.removeEventListener = (type, call) => online.delete(call);
  const server = await serverThat({ stream: (response) => response.write(`event: begin\ndata: {}\nid: ${token([0, 0])}\n\n${data(0, 0, token([0, 1]))}`) });
  const records = server.client.subscribe('t');
  assert.equal((await records.next()).value.value, '0/0');
  server.lets = (socket) => socket.on('message', (text) => {
    const { type, id, from } = JSON.parse(text);
    if (type === 'hello') socket.send(JSON.stringify({ type: 'welcome', limits: {}, resumed: false }));
    if (type === 'sub') socket.send(JSON.stringify({ type: 'data', id, partition: 0, token: 'x', bytes: 1, records: [{ offset: 1, value: `after ${from.tokens}` }] }));
  });
  for (const call of online) call(); // as when the network changes
  assert.equal((await records.next()).value.value, `after ${token([0, 1])}`);
  server.client.close();
});
