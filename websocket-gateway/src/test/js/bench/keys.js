// SPDX-License-Identifier: Apache-2.0
// Measures reads by key on Linux, for docs/benchmarks.md. It starts each server on loopback in a temporary directory. After ../check:
//
//   node keys.js [costs] [growth] [reconnects] [nats] [centrifugo]
//
// nats-server and centrifugo must be on the PATH. SCALE=0.1 makes all inputs a tenth as large, and KEYS sets the number of keys.

import { execFileSync, spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { WebSocket } from 'ws';

const TAILRACE = fileURLToPath(new URL('../../../../../bin/tailrace', import.meta.url));
const SCALE = Number(process.env.SCALE ?? 1);
const KEYS = Number(process.env.KEYS ?? 1_000_000 * SCALE);
const PAGES = 10_000 * SCALE;
const LOOKUPS = 10_000 * SCALE;
const LOOKUP_PASS_MS = 8_000;
const LISTENERS = 1_000 * SCALE;
const DELIVERIES = 100_000 * SCALE;
const VALUE = JSON.stringify({ text: 'x'.repeat(179) }); // with its key, about 200 bytes

/** The lengths of the values of a page's key. */
const HISTORY = [VALUE.length, VALUE.length, VALUE.length];

const times = (count, make) => Array.from({ length: count }, (none, i) => make(i));
const report = (what, figures) => console.log(`${what}: ${Object.entries(figures).map(([name, it]) => `${name}=${Number(it.toPrecision?.(4) ?? it)}`).join(' ')}`);

/** Visits all numbers below `count` in a scattered order, as 7919 is a prime. */
const scattered = (i, count) => (i * 7919) % count;

function percentiles(ms) {
  const sorted = ms.toSorted((a, b) => a - b);
  return { p50Ms: sorted[sorted.length >> 1], p99Ms: sorted[Math.floor(sorted.length * 0.99)], maxMs: sorted.at(-1) };
}

async function timed(work) {
  const start = globalThis.performance.now();
  await work();
  return globalThis.performance.now() - start;
}

async function until(isDone) {
  for (let turn = 0; !(await isDone()); turn++) {
    if (turn > 6000) throw new Error(`never true: ${isDone}`);
    await sleep(10);
  }
}

async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  server.close();
  return port;
}

process.on('SIGTERM', () => process.exit(1)).on('SIGINT', () => process.exit(1)); // so that the servers are killed

const agent = new Agent({ keepAlive: true });

function http(port, path, body, headers) {
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, agent, method: body ? 'POST' : 'GET', headers: { 'content-type': 'application/json', ...headers } }, (response) => {
      let text = '';
      response.on('data', (piece) => (text += piece)).on('end', () => (response.statusCode < 300 ? resolve(text) : reject(new Error(`${path}: ${text}`))));
    }).on('error', reject).end(body && JSON.stringify(body));
  });
}

/** A server's process, and what the kernel counts for it. */
class Server {
  static async start(command, words, readyPort, readyPath) {
    const server = new Server();
    server.process = spawn(command, words, { stdio: 'ignore' });
    process.prependListener('exit', () => server.process.kill('SIGKILL'));
    await until(() => http(readyPort, readyPath).then(() => true, () => false));
    return server;
  }

  #number(file, pattern) {
    return Number(pattern.exec(readFileSync(`/proc/${this.process.pid}/${file}`, 'utf8'))[1]);
  }

  get cpuSeconds() {
    const fields = readFileSync(`/proc/${this.process.pid}/stat`, 'utf8').split(') ')[1].split(' ');
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }

  get residentMiB() {
    return this.#number('status', /VmRSS:\s+(\d+)/) / 1024;
  }

  get readBytes() {
    return this.#number('io', /rchar: (\d+)/);
  }

  async cpuOf(work) {
    const before = this.cpuSeconds;
    await work();
    return this.cpuSeconds - before;
  }

  async stop() {
    this.process.kill('SIGKILL');
    await once(this.process, 'exit');
  }
}

/** Looks up random keys one at a time. The first pass warms caches and compilers. */
async function lookUps(name, server, lookUp) {
  let ms;
  let cpu;
  for (let pass = 0; pass < 2; pass++) {
    ms = [];
    cpu = await server.cpuOf(async () => {
      const endMs = Date.now() + LOOKUP_PASS_MS;
      for (let i = 0; i < LOOKUPS && Date.now() < endMs; i++) ms.push(await timed(() => lookUp(`user${scattered(pass * LOOKUPS + i, KEYS)}`)));
    });
  }
  report(`${name} look-up`, { count: ms.length, cpuMicros: (cpu / ms.length) * 1e6, ...percentiles(ms), residentMiB: server.residentMiB });
}

/** Each WebSocket listens to its own key, and one publisher writes 100 records at a time. The first pass warms up. */
async function deliveries(name, server, listen, publish) {
  let received = 0;
  const sockets = await Promise.all(times(LISTENERS, (i) => listen(`user${i}`, (count) => (received += count))));
  let cpu;
  for (let pass = 1; pass <= 2; pass++) {
    cpu = await server.cpuOf(async () => {
      for (let sent = 0; sent < DELIVERIES; sent += 100) await publish(times(100, (i) => `user${scattered(sent + i, LISTENERS)}`));
      await until(() => received >= pass * DELIVERIES);
    });
  }
  report(`${name} write and delivery`, { cpuMicros: (cpu / DELIVERIES) * 1e6 });
  sockets.forEach((it) => it.terminate());
}

/** Opens a WebSocket, sends a greeting, and resolves when a message contains `ready`. Later messages count the values in them. */
function listener(url, greeting, ready, onValues, onText = () => {}) {
  const socket = new WebSocket(url, { perMessageDeflate: false });
  return new Promise((resolve, reject) => {
    socket.on('error', reject).on('open', () => greeting.forEach((it) => socket.send(it))).on('message', (message) => {
      const text = String(message);
      if (text.includes(ready)) resolve(socket);
      onText(text, socket);
      onValues(text.split('text').length - 1);
    });
  });
}

function sign(claims, secret) {
  const signed = [{ alg: 'HS256' }, claims].map((part) => Buffer.from(JSON.stringify(part)).toString('base64url')).join('.');
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`;
}

/**
 * Subscribes to the last 50 records of its key, and later resumes. It does not use client.js, whose timeouts would fire while thousands
 * of pages wait for this one process.
 */
class Page {
  values = [];
  #tokens = {};

  constructor(port, key, token) {
    Object.assign(this, { port, key, token });
  }

  async connectUntil(length) {
    this.hasRetried = false;
    while (this.values.length < length) {
      if (await this.#connect(length)) return;
      this.hasRetried = true;
      await sleep(1000 * (1 + Math.random()));
    }
  }

  /** Resolves to false if the connection ends first. */
  #connect(length) {
    const tokens = Object.values(this.#tokens);
    const sub = { type: 'sub', id: 1, topic: 'inbox', filter: { key: this.key }, from: this.values.length > 0 ? { tokens } : { last: 50 }, credit: { records: 1000, bytes: 1 << 20 } };
    const socket = (this.socket = new WebSocket(`ws://127.0.0.1:${this.port}/v1/socket`, { perMessageDeflate: false }));
    return new Promise((resolve, reject) => {
      socket.on('open', () => [{ type: 'hello', token: this.token }, sub].forEach((it) => socket.send(JSON.stringify(it))));
      socket.on('error', () => {}).on('close', () => resolve(false)).on('message', (message) => {
        const frame = JSON.parse(message);
        if (frame.type === 'err' || frame.type === 'gap') reject(new Error(message));
        if (frame.history?.partial || frame.history?.rest) this.isIncomplete = true;
        for (const [partition, { token }] of Object.entries(frame.positions ?? {})) this.#tokens[partition] = token;
        if (frame.type !== 'data') return;
        this.#tokens[frame.partition] = frame.token;
        this.values.push(...frame.records.map((it) => (it.key === this.key ? it.value.length : 'another key')));
        if (this.values.length >= length) resolve(true);
      });
    });
  }
}

async function tailrace(dir, part) {
  const [kafka, web] = [await freePort(), await freePort()];
  const settings = [`log.dirs=${dir}`, `listeners=PLAINTEXT://127.0.0.1:${kafka}`, `http.port=${web}`, 'cluster.secret=the secret of a benchmark'].flatMap((it) => ['-o', it]);
  const start = () => Server.start(TAILRACE, ['start', ...settings], web, '/readyz');
  let node = await start();
  const create = (name, partitions = 6) => http(web, '/v1/admin/topics', { name, partitions });
  const value = (topic, key) => http(web, `/v1/topics/${topic}/value?key=${key}`);
  const indexed = (topic) => until(() => value(topic, 'absent').then(() => true, () => false));
  const bytesOf = (pattern) => Number(execFileSync('sh', ['-c', `du -cb ${dir}/${pattern} | tail -1 | cut -f1`]));

  async function produce(topic, count, keyOf) {
    const producer = spawn(TAILRACE, ['produce', topic, '-K', '=', '-s', `127.0.0.1:${kafka}`], { stdio: ['pipe', 'ignore', 'inherit'] });
    for (let first = 0; first < count; first += 1000) {
      if (!producer.stdin.write(times(Math.min(1000, count - first), (i) => `${keyOf(first + i)}=${VALUE}\n`).join(''))) await once(producer.stdin, 'drain');
    }
    producer.stdin.end();
    if ((await once(producer, 'exit'))[0] !== 0) throw new Error('the producer has failed');
  }
  const fill = (topic, millions) => produce(topic, millions * KEYS, (i) => `user${scattered(i, KEYS)}`);

  /** Returns pages that each have a token for their own key. */
  async function pages(count) {
    const { issuer, key: secret } = JSON.parse(await http(web, '/v1/tokens/key', {}));
    const now = Date.now() / 1000;
    const all = times(count, (i) => new Page(web, `page${i}`, sign({ iss: issuer, sub: `page${i}`, iat: now, exp: now + 3600, grants: [{ topic: 'inbox', keys: [`page${i}`] }] }, secret)));
    return {
      /** Connects all at once, and resolves when each has these values. */
      async expect(values) {
        const ms = await Promise.all(all.map((page) => timed(() => page.connectUntil(values.length))));
        const count = (isCounted) => all.filter(isCounted).length;
        return { wrong: count((it) => String(it.values) !== String(values)), incomplete: count((it) => it.isIncomplete), retried: count((it) => it.hasRetried), ...percentiles(ms) };
      },
      close: () => all.forEach((it) => it.socket.terminate()),
    };
  }

  /** Reports the node's CPU for some work, and how another topic responds meanwhile. The probe has its own process, as this one is busy. */
  async function storm(what, work) {
    const probe = spawn('sh', ['-c', `while curl -sf -o /dev/null -w '%{time_total}\\n' 'http://127.0.0.1:${web}/v1/topics/tiny/records?last=5'; do sleep 0.1; done`]);
    let probed = '';
    probe.stdout.on('data', (piece) => (probed += piece));
    let figures;
    const cpuSeconds = await node.cpuOf(async () => (figures = await work()));
    report(`tailrace ${what}`, { cpuSeconds, ...figures, residentMiB: node.residentMiB });
    await until(() => probed);
    const probeMs = probed.trim().split('\n').map((it) => it * 1000);
    report('tailrace another topic meanwhile', { requests: probeMs.length, failed: probe.exitCode === null ? 0 : 1, ...percentiles(probeMs) });
    probe.kill();
  }

  async function readsOfRareKeys(millions) {
    for (const key of ['page7', 'user5-absent']) {
      const before = node.readBytes;
      for (let i = 0; i < 20; i++) await http(web, '/v1/topics/inbox/search', { filter: { key } });
      report(`tailrace reads for ${key}, ${millions * KEYS} records`, { kiB: (node.readBytes - before) / 20 / 1024 });
    }
  }

  async function costs() {
    await lookUps('tailrace', node, (key) => value('inbox', key));
    await deliveries('tailrace', node,
      (key, onValues) => listener(`ws://127.0.0.1:${web}/v1/socket`, [{ type: 'hello' }, { type: 'sub', id: 1, topic: 'live', filter: { key }, credit: { records: 1e9, bytes: 1e12 } }].map((it) => JSON.stringify(it)), 'subbed', onValues),
      (keys) => http(web, '/v1/topics/live/records', keys.map((key) => ({ key, value: VALUE }))));

    await create('plain');
    const without = await node.cpuOf(() => fill('plain', 1));
    const withIndex = await node.cpuOf(() => fill('inbox', 1).then(() => indexed('inbox')));
    report(`tailrace produce of ${KEYS} records`, { cpuSeconds: without, withIndex, ratio: withIndex / without });

    for (const pass of ['first', 'second']) {
      const few = await pages(200 * SCALE);
      let figures;
      const cpuSeconds = await node.cpuOf(async () => (figures = await few.expect(HISTORY)));
      report(`tailrace ${200 * SCALE} pages, ${pass} time`, { cpuSeconds, ...figures });
      few.close();
    }
  }

  async function growth() {
    await fill('inbox', 9);
    await indexed('inbox');
    report(`tailrace index of ${10 * KEYS} records`, { indexMB: bytesOf('key-indexes') / 1e6, logMB: bytesOf('inbox-*') / 1e6, residentMiB: node.residentMiB });
    await readsOfRareKeys(10);
  }

  async function reconnects() {
    const many = await pages(PAGES);
    await storm(`${PAGES} pages connect`, () => many.expect(HISTORY));
    await node.stop();
    node = await start();
    for (let first = 0; first < PAGES; first += 100) await http(web, '/v1/topics/inbox/records', times(100, (i) => ({ key: `page${first + i}`, value: 'missed' })));
    await storm(`${PAGES} pages resume after a kill`, () => many.expect([...HISTORY, 'missed'.length]));
    many.close();
  }

  await Promise.all([create('inbox'), create('live'), create('tiny', 1)]);
  await http(web, '/v1/topics/tiny/records', times(5, (i) => ({ key: 'a', value: i })));
  await produce('inbox', 3 * PAGES, (i) => `page${i % PAGES}`);
  await fill('inbox', 1);
  await indexed('inbox');
  report(`tailrace with ${KEYS} keys`, { residentMiB: node.residentMiB });
  await readsOfRareKeys(1);
  await { costs, growth, reconnects }[part]();
  await node.stop();
}

/** A stream on files with one subject for each key. Look-ups use direct get. */
async function nats(dir) {
  const [port, web, monitor] = [await freePort(), await freePort(), await freePort()];
  writeFileSync(join(dir, 'conf'), `listen: 127.0.0.1:${port}\nhttp: 127.0.0.1:${monitor}\njetstream { store_dir: "${dir}" }\nwebsocket { listen: 127.0.0.1:${web}, no_tls: true }\n`);
  const server = await Server.start('nats-server', ['-c', join(dir, 'conf')], monitor, '/healthz');
  const hello = 'CONNECT {"verbose":false,"headers":true}\r\n';
  const socket = createConnection({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1');
  let onText = () => {};
  socket.on('data', (text) => (text.includes('PING\r\n') && socket.write('PONG\r\n'), onText(text)));
  socket.write(`${hello}SUB reply 1\r\n`);
  const pub = (subject, body) => `PUB ${subject} ${body.length}\r\n${body}\r\n`;
  const ask = (subject, body, expected, before = '') => new Promise((resolve, reject) => {
    onText = (text) => text.includes('MSG reply') && (text.includes(expected) ? resolve() : reject(new Error(text)));
    socket.write(before + pub(`${subject} reply`, body));
  });
  const publish = (stream, keys) => ask(`${stream}.${keys[0]}`, VALUE, '"seq"', keys.slice(1).map((key) => pub(`${stream}.${key}`, VALUE)).join(''));
  for (const name of ['inbox', 'live']) await ask(`$JS.API.STREAM.CREATE.${name}`, JSON.stringify({ name, subjects: [`${name}.*`], storage: 'file', allow_direct: true }), 'created');

  for (let first = 0; first < KEYS; first += 1000) await publish('inbox', times(1000, (i) => `user${scattered(first + i, KEYS)}`));
  report(`nats with ${KEYS} keys`, { residentMiB: server.residentMiB });
  await lookUps('nats', server, (key) => ask(`$JS.API.DIRECT.GET.inbox.inbox.${key}`, '', 'xxx'));
  await deliveries('nats', server,
    (key, onValues) => listener(`ws://127.0.0.1:${web}`, [`${hello}SUB live.${key} 1\r\nPING\r\n`], 'PONG', onValues, (text, it) => text.includes('PING\r\n') && it.send('PONG\r\n')),
    (keys) => publish('live', keys));
  socket.destroy();
  await server.stop();
}

/** The engine in memory, with a history for each channel. */
async function centrifugo(dir) {
  const port = await freePort();
  writeFileSync(join(dir, 'config.json'), JSON.stringify({
    http_server: { address: '127.0.0.1', port },
    http_api: { insecure: true },
    health: { enabled: true },
    usage_stats: { disabled: true },
    client: { insecure: true },
    channel: { without_namespace: { history_size: 50, history_ttl: '1h' } },
  }));
  const server = await Server.start('centrifugo', ['-c', join(dir, 'config.json')], port, '/health');
  const data = JSON.parse(VALUE);
  const publish = (prefix, keys) => http(port, '/api/batch', { commands: keys.map((key) => ({ publish: { channel: prefix + key, data } })) });

  for (let first = 0; first < KEYS; first += 1000) await publish('', times(1000, (i) => `user${scattered(first + i, KEYS)}`));
  report(`centrifugo with ${KEYS} keys`, { residentMiB: server.residentMiB });
  await lookUps('centrifugo', server, async (channel) => {
    const found = await http(port, '/api/history', { channel, limit: 1, reverse: true });
    if (!found.includes('xxx')) throw new Error(found);
  });
  await deliveries('centrifugo', server,
    (key, onValues) => listener(`ws://127.0.0.1:${port}/connection/websocket`, [`{"id":1,"connect":{}}\n{"id":2,"subscribe":{"channel":"live-${key}"}}`], '"subscribe"', onValues, (text, it) => /^{}$/m.test(text) && it.send('{}')),
    (keys) => publish('live-', keys));
  await server.stop();
}

const PARTS = { costs: tailrace, growth: tailrace, reconnects: tailrace, nats, centrifugo };
for (const part of process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS)) {
  if (!Object.hasOwn(PARTS, part)) throw new Error(`there is no part ${part}; there are ${Object.keys(PARTS).join(', ')}`);
  const dir = mkdtempSync(join(tmpdir(), 'keys-'));
  process.on('exit', () => rmSync(dir, { recursive: true, maxRetries: 5 }));
  await PARTS[part](dir, part);
}
process.exit();
