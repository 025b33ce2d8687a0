// SPDX-License-Identifier: Apache-2.0
// Measures reads by key on Linux. It starts each server on loopback in a temporary directory. After ../check:
//
//   node keys.js [costs] [growth] [reconnects] [connections] [revocation] [nats] [centrifugo]
//
// nats-server and centrifugo must be on the PATH: "go install" builds github.com/nats-io/nats-server/v2 and github.com/centrifugal/centrifugo/v6.
// SCALE=0.1 makes all inputs a tenth as large, and KEYS sets the number of keys.
// TLS=1 encrypts the HTTP port of a single Tailrace node, with a certificate from openssl. THREADS=1 prints the CPU seconds of each kind of thread
// before each result.

import { execFileSync, fork, spawn } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import * as plain from 'node:http';
import * as secure from 'node:https';
import { createConnection, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createSecureContext } from 'node:tls';
import { fileURLToPath } from 'node:url';
import { WebSocket } from 'ws';

const TAILRACE = fileURLToPath(new URL('../../../../../bin/tailrace', import.meta.url));
const TLS = Boolean(process.env.TLS);
const { Agent, request } = TLS ? secure : plain;
const SCALE = Number(process.env.SCALE ?? 1);
const KEYS = Number(process.env.KEYS ?? 1_000_000 * SCALE);
const PAGES = 10_000 * SCALE;
const CONNECTIONS = 2_000 * SCALE;
const LOOKUPS = 10_000 * SCALE;
const LOOKUP_PASS_MS = 8_000;
const WARM_UP_LOOKUPS = 100_000 * SCALE;
const LISTENERS = 1_000 * SCALE;
const DELIVERIES = 100_000 * SCALE;
const FIRST_CLUSTER_PORT = 19_470; // three nodes take nine in a row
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

/** Returns the TLS context of all clients. One for each connection would cost more than the server's handshake. */
const trust = () => (trust.context ??= createSecureContext({ ca: process.env.CERTIFICATE }));

const agent = new Agent({ keepAlive: true });

function http(port, path, body, headers, through = agent) {
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, secureContext: trust(), path, agent: through, method: body ? 'POST' : 'GET', headers: { 'content-type': 'application/json', ...headers } }, (response) => {
      let text = '';
      response.on('data', (piece) => (text += piece)).on('end', () => (response.statusCode < 300 ? resolve(text) : reject(new Error(`${path}: ${text}`))));
    }).on('error', reject).end(body && JSON.stringify(body));
  });
}

const openSocket = (url) => new WebSocket(TLS ? url.replace('ws:', 'wss:') : url, { perMessageDeflate: false, secureContext: trust() });

/** Writes a key and a certificate for loopback, makes this process and its children trust it, and returns the node's setting for it. */
function certify(dir) {
  const pem = execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', '-subj', '/CN=localhost', '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', '-'], { encoding: 'utf8', stdio: 'pipe' });
  process.env.CERTIFICATE = pem.slice(pem.indexOf('-----BEGIN CERTIFICATE'));
  writeFileSync(join(dir, 'server.pem'), pem);
  return `listener.name.http.ssl.keystore.location=${join(dir, 'server.pem')}`;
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

  /** Returns the name and the CPU seconds of the process, or of one of its threads. */
  #stat(directory = '.') {
    const [, name, rest] = /\((.*)\) (.*)/.exec(readFileSync(`/proc/${this.process.pid}/${directory}/stat`, 'utf8'));
    const fields = rest.split(' ');
    return [name, (Number(fields[11]) + Number(fields[12])) / 100];
  }

  #threadSeconds() {
    const sums = {};
    for (const id of process.env.THREADS ? readdirSync(`/proc/${this.process.pid}/task`) : []) {
      try {
        const [name, seconds] = this.#stat(`task/${id}`);
        const kind = name.replace(/-\d*$/, '').replaceAll(' ', '');
        sums[kind] = (sums[kind] ?? 0) + seconds;
      } catch {
        // The thread has ended.
      }
    }
    return sums;
  }

  get residentMiB() {
    return this.#number('status', /VmRSS:\s+(\d+)/) / 1024;
  }

  get readCalls() {
    return this.#number('io', /syscr: (\d+)/);
  }

  get readBytes() {
    return this.#number('io', /rchar: (\d+)/);
  }

  async cpuOf(work) {
    const [[, before], threadsBefore] = [this.#stat(), this.#threadSeconds()];
    await work();
    const seconds = this.#stat()[1] - before;
    const threads = Object.entries(this.#threadSeconds()).map(([kind, it]) => [kind, it - (threadsBefore[kind] ?? 0)]).filter(([, it]) => it > seconds / 100);
    if (threads.length > 0) report('  threads', Object.fromEntries(threads));
    return seconds;
  }

  async stop() {
    this.process.kill('SIGKILL');
    await once(this.process, 'exit');
  }
}

/** Looks up random keys. The first pass warms the caches; a JIT compiler needs the later ones too. */
async function lookUps(name, server, lookUp) {
  let next = 0;
  async function pass(what, count, clients, maxMs) {
    const ms = [];
    const [end, endMs] = [next + count, Date.now() + maxMs];
    const cpu = await server.cpuOf(() => Promise.all(times(clients, async () => {
      while (next < end && Date.now() < endMs) ms.push(await timed(() => lookUp(`user${scattered(next++, KEYS)}`)));
    })));
    report(`${name} ${what}`, { count: ms.length, cpuMicros: (cpu / ms.length) * 1e6, ...percentiles(ms), residentMiB: server.residentMiB });
  }
  await pass('first look-ups', LOOKUPS, 1, LOOKUP_PASS_MS);
  await pass('look-up', LOOKUPS, 1, LOOKUP_PASS_MS);
  if (name !== 'tailrace') return;
  await pass('look-ups of 16 clients', WARM_UP_LOOKUPS, 16, 3 * LOOKUP_PASS_MS);
  await pass('look-up after these', LOOKUPS, 1, LOOKUP_PASS_MS);
}

/** Each WebSocket listens to its own key, and one publisher writes 100 records at a time. The odd passes only warm up. */
async function deliveries(name, server, listen, publish) {
  let received = 0;
  const sockets = await Promise.all(times(LISTENERS, (i) => listen(`user${i}`, (count) => (received += count))));
  for (let pass = 1; pass <= (name === 'tailrace' ? 6 : 2); pass++) {
    const cpu = await server.cpuOf(async () => {
      for (let sent = 0; sent < DELIVERIES; sent += 100) await publish(times(100, (i) => `user${scattered(sent + i, LISTENERS)}`));
      await until(() => received >= pass * DELIVERIES);
    });
    if (pass % 2 === 0) report(`${name} write and delivery, pass ${pass}`, { cpuMicros: (cpu / DELIVERIES) * 1e6 });
  }
  sockets.forEach((it) => it.terminate());
}

/** Opens a WebSocket, sends a greeting, and resolves when a message contains `ready`. Later messages count the values in them. */
function listener(url, greeting, ready, onValues, onText = () => {}) {
  const socket = openSocket(url);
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
    const socket = (this.socket = openSocket(`ws://127.0.0.1:${this.port}/v1/socket`));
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
  const settings = [`log.dirs=${dir}`, `listeners=PLAINTEXT://127.0.0.1:${kafka}`, `http.port=${web}`, 'cluster.secret=the secret of a benchmark', ...(TLS ? [certify(dir)] : [])].flatMap((it) => ['-o', it]);
  const start = () => Server.start(TAILRACE, ['start', ...settings], web, '/readyz');
  let node = await start();
  const create = (name, partitions = 6) => http(web, '/v1/admin/topics', { name, partitions });
  const value = (topic, key) => http(web, `/v1/topics/${topic}/value?key=${key}`);
  const list = (...path) => (existsSync(join(dir, ...path)) ? readdirSync(join(dir, ...path)) : []);
  const indexFiles = () => list('key-indexes').map((partition) => list('key-indexes', partition).length);

  /** Waits until the index has caught up, and its merges have left three files for each partition. */
  async function indexed(topic) {
    await until(() => value(topic, 'absent').then(() => true, () => false));
    await until(() => Math.max(...indexFiles()) <= 3);
  }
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
    const prober = fork(fileURLToPath(import.meta.url), ['probe', web]);
    await once(prober, 'message');
    let figures;
    const cpuSeconds = await node.cpuOf(async () => (figures = await work()));
    report(`tailrace ${what}`, { cpuSeconds, ...figures, residentMiB: node.residentMiB });
    prober.send('stop');
    const [results] = await once(prober, 'message');
    for (const [kind, result] of Object.entries(results)) report(`tailrace another topic meanwhile, ${kind}`, result);
  }

  /** Counts the read calls of the whole process. The kinds of keys take turns, so that no search finds the blocks of the last. */
  async function readsOfKeys(millions) {
    const kinds = {
      'a key with three old records': { keyOf: (i) => `page${scattered(i, PAGES)}`, records: 3, samples: [] },
      'an absent key': { keyOf: (i) => `user${scattered(i, KEYS)}-absent`, records: 0, samples: [] },
      'the newest record of a key': { keyOf: (i) => `user${scattered(i + 500, KEYS)}`, records: 1, limit: 1, samples: [] },
    };
    for (let i = 0; i < 41; i++) {
      for (const { keyOf, records, limit, samples } of Object.values(kinds)) {
        const [calls, bytes] = [node.readCalls, node.readBytes];
        const found = JSON.parse(await http(web, '/v1/topics/inbox/search', { filter: { key: keyOf(i) }, limit }));
        samples.push({ calls: node.readCalls - calls, kiB: (node.readBytes - bytes) / 1024, batchKiB: found.bytes / 1024, wrong: found.records.length !== records || found.remaining > 0 && !limit });
      }
    }
    for (const [kind, { samples }] of Object.entries(kinds)) {
      const median = (field) => samples.map((it) => it[field]).sort((a, b) => a - b)[samples.length >> 1];
      report(`tailrace reads for ${kind}, ${millions * KEYS} records`, { calls: median('calls'), maxCalls: Math.max(...samples.map((it) => it.calls)), kiB: median('kiB'), batchKiB: median('batchKiB'), wrong: samples.filter((it) => it.wrong).length });
    }
    report('tailrace index', { files: Number(execFileSync('sh', ['-c', `ls ${dir}/key-indexes/*/*.keys | wc -l`])), indexMB: bytesOf('key-indexes') / 1e6, logMB: bytesOf('inbox-*') / 1e6, residentMiB: node.residentMiB });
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
    let maxFilesOfPartition = 0;
    const sampler = setInterval(() => (maxFilesOfPartition = Math.max(maxFilesOfPartition, ...indexFiles())), 20);
    const cpuSeconds = await node.cpuOf(() => fill('inbox', 9).then(() => indexed('inbox')));
    clearInterval(sampler);
    report(`tailrace produce of ${9 * KEYS} records with the index`, { cpuSeconds, maxFilesOfPartition });
    await readsOfKeys(10);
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

  /** Opens many WebSockets, and then many event streams, 2,000 in a second. Each waits for the records of its own key. */
  async function connections() {
    const open = {
      WebSockets: (key) => listener(`ws://127.0.0.1:${web}/v1/socket`, [{ type: 'hello' }, { type: 'sub', id: 1, topic: 'live', filter: { key } }].map((it) => JSON.stringify(it)), 'subbed', () => {}),
      'event streams': (key) => new Promise((resolve, reject) => {
        request({ host: '127.0.0.1', port: web, secureContext: trust(), agent: false, path: `/v1/topics/live/records?filter=${encodeURIComponent(JSON.stringify({ key }))}` },
          (response) => (response.statusCode === 200 ? resolve(response.on('error', () => {}).resume()) : reject(new Error(`status ${response.statusCode}`)))).on('error', reject).end();
      }),
    };
    for (const [kind, connect] of Object.entries(open)) {
      await storm(`${CONNECTIONS} ${kind} connect`, async () => {
        const errors = [];
        const ms = await Promise.all(times(CONNECTIONS, async (i) => {
          await sleep(i / 2); // so that this process can answer the first handshakes while it begins others
          return timed(() => connect(`user${i}`).catch((error) => errors.push(error.message)));
        }));
        new Set(errors).forEach((it) => console.log(`  error: ${it}`));
        return { failed: errors.length, ...percentiles(ms) };
      });
    }
  }

  await Promise.all([create('inbox'), create('live'), create('tiny', 1)]);
  await http(web, '/v1/topics/tiny/records', times(5, (i) => ({ key: 'a', value: i })));
  if (part === 'connections') return connections().then(() => node.stop());
  await produce('inbox', 3 * PAGES, (i) => `page${i % PAGES}`);
  await fill('inbox', 1);
  await indexed('inbox');
  report(`tailrace with ${KEYS} keys`, { residentMiB: node.residentMiB });
  await readsOfKeys(1);
  await { costs, growth, reconnects }[part]();
  await node.stop();
}

/** Reads the topic "tiny" in three ways until the parent process says stop, and sends it the times. */
async function probe(port) {
  const records = (through) => http(port, '/v1/topics/tiny/records?last=5', undefined, {}, through);
  const kinds = {
    'on an open connection': () => records(agent),
    'on a new connection': () => records(false),
    'by key': () => http(port, '/v1/topics/tiny/value?key=a'),
  };
  await Promise.all(Object.values(kinds).map((ask) => ask()));
  let isStopped = false;
  process.on('message', () => (isStopped = true)).on('disconnect', () => process.exit()).send('ready');
  const results = await Promise.all(Object.entries(kinds).map(async ([kind, ask]) => {
    const ms = [];
    let failed = 0;
    do {
      ms.push(await timed(() => ask().catch(() => failed++)));
      await sleep(100);
    } while (!isStopped);
    return [kind, { requests: ms.length, failed, ...percentiles(ms) }];
  }));
  process.send(Object.fromEntries(results), () => process.exit());
}

/** Each user has a page at each of three nodes, and gets a record every few milliseconds. The nodes take turns to revoke one user. */
async function revocation(dir) {
  const [users, now] = [times(12, (i) => `user${i}`), () => globalThis.performance.now()];
  const webs = [await freePort(), await freePort(), await freePort()];
  const peers = times(3, (i) => `127.0.0.1:${FIRST_CLUSTER_PORT + 3 * i}`);
  const nodes = await Promise.all(webs.map(async (web, i) => Server.start(TAILRACE, ['start', ...[
    `node.id=${i + 1}`, `log.dirs=${join(dir, String(i))}`, `listeners=PLAINTEXT://127.0.0.1:${await freePort()}`, `http.port=${web}`,
    `cluster.listener=${peers[i]}`, `controller.quorum.bootstrap.servers=${peers}`, 'cluster.secret=the secret of a benchmark',
  ].flatMap((it) => ['-o', it])], web, '/readyz')));
  await http(webs[0], '/v1/admin/topics', { name: 'room', partitions: 1, replicationFactor: 3 });
  for (const web of webs) await until(() => http(web, '/v1/topics/room/value?key=all').then(() => true, () => false));

  const pages = [];
  for (const name of [...users, 'stays']) {
    const { token } = JSON.parse(await http(webs[0], '/v1/tokens', { name, grants: [{ topic: 'room', keys: ['all'] }] }));
    const greeting = [{ type: 'hello', token }, { type: 'sub', id: 1, topic: 'room', credit: { records: 1e9, bytes: 1e12 } }].map((it) => JSON.stringify(it));
    for (const web of webs) {
      const page = { name };
      const socket = await listener(`ws://127.0.0.1:${web}/v1/socket`, greeting, 'subbed', () => {}, (text) => text.includes('xxx') && (page.deliveredMs = now()));
      socket.on('close', () => (page.closedMs = now()));
      pages.push(page);
    }
  }
  let isWriting = true;
  const writer = (async () => {
    while (isWriting) await http(webs[0], '/v1/topics/room/records', { key: 'all', value: VALUE }).then(() => sleep(5));
  })();
  await until(() => pages.every((it) => it.deliveredMs));
  const revokedMs = {};
  for (const [i, name] of users.entries()) {
    await http(webs[i % 3], '/v1/tokens/revoke', { name });
    revokedMs[name] = now();
    await sleep(250);
  }
  await sleep(3000);
  isWriting = false;
  await writer;

  const after = (some, field) => percentiles(some.map((it) => (it[field] ?? Infinity) - revokedMs[it.name]));
  const [first, later] = [pages.slice(0, 3), pages.slice(3, -3)]; // the first revocation creates the topic of revocations
  for (const [what, some] of Object.entries({ 'the first revocation': first, 'a later revocation': later })) {
    report(`tailrace last delivery after ${what}`, { pages: some.length, ...after(some, 'deliveredMs'), closedAfterMaxMs: after(some, 'closedMs').maxMs });
  }
  report('tailrace pages of another user', { open: pages.slice(-3).filter((it) => !it.closedMs).length, silentMs: now() - Math.min(...pages.slice(-3).map((it) => it.deliveredMs)) });
  await Promise.all(nodes.map((it) => it.stop()));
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

const PARTS = { costs: tailrace, growth: tailrace, reconnects: tailrace, connections: tailrace, revocation, nats, centrifugo };

async function run(parts) {
  for (const part of parts) {
    if (!Object.hasOwn(PARTS, part)) throw new Error(`there is no part ${part}; there are ${Object.keys(PARTS).join(', ')}`);
    const dir = mkdtempSync(join(tmpdir(), 'keys-'));
    process.on('exit', () => rmSync(dir, { recursive: true, maxRetries: 5 }));
    await PARTS[part](dir, part);
  }
  process.exit();
}

if (process.argv[2] === 'probe') await probe(Number(process.argv[3]));
else await run(process.argv.length > 2 ? process.argv.slice(2) : Object.keys(PARTS));
