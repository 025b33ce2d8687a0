// SPDX-License-Identifier: Apache-2.0
// Measures any server of the Durable Streams protocol on this Linux machine. Each stream gets five appends a second, and
// has one reader of server-sent events. A delay counts from the time at which the append was due.
//
//   node bench.js BASE_URL SERVER_PID [STREAMS=1000] [SECONDS=60] [WARM_UP_SECONDS=30]

import { readFileSync } from 'node:fs';
import { Agent, request } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

const APPENDS_PER_SECOND = 5;
const TICKS_PER_SECOND = 100; // the unit of /proc/PID/stat
const DRAIN_MS = 10_000;
const PADDING = 'x'.repeat(64);

const [base, pid, ...sizes] = process.argv.slice(2);
const [streams = 1000, seconds = 60, warmUpSeconds = 30] = sizes.map(Number);
if (!pid || !(streams > 0 && seconds > 0 && warmUpSeconds >= 0)) {
  console.error('usage: node bench.js BASE_URL SERVER_PID [STREAMS] [SECONDS] [WARM_UP_SECONDS]');
  process.exit(2);
}
const agent = new Agent({ keepAlive: true, maxSockets: streams, maxFreeSockets: streams });
const urls = Array.from({ length: streams }, (none, i) => `${base}/v1/stream/bench-${Date.now()}-${i}`);
/** @type {number[]} */
const delays = [];
let failures = 0;

/** @param {string | number} id @returns {number} the CPU time of all threads of a process */
function cpuSeconds(id) {
  const fields = readFileSync(`/proc/${id}/stat`, 'utf8').replace(/^.*\) /s, '').split(' ');
  return (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND;
}

/** @param {string} method @param {string} url @param {string} [body] @returns {Promise<import('node:http').IncomingMessage>} */
function send(method, url, body) {
  const options = method === 'GET' ? { agent: false } : { method, agent, headers: { 'content-type': 'application/json' } };
  return new Promise((resolve, reject) => {
    request(url, options, (response) => {
      const isOk = Number(response.statusCode) < 300;
      if (method !== 'GET' || !isOk) response.resume();
      if (isOk) resolve(response);
      else reject(new Error(`${method} ${url}: ${response.statusCode}`));
    })
      .on('error', reject)
      .end(body);
  });
}

/** Follows a stream, and reconnects when the server ends the events. @param {string} url */
async function follow(url) {
  for (let offset = '-1'; ; ) {
    for await (const line of createInterface({ input: await send('GET', `${url}?offset=${offset}&live=sse`) })) {
      offset = /"streamNextOffset":"([^"]+)"/.exec(line)?.[1] ?? offset;
      for (const [, due] of line.matchAll(/"measured":([0-9.]+)/g)) delays.push(performance.now() - Number(due));
    }
  }
}

/** Spreads appends evenly over the streams, without waiting for replies. @param {string} field @param {number} duration in seconds */
async function append(field, duration) {
  const perSecond = streams * APPENDS_PER_SECOND;
  const count = Math.ceil(perSecond * duration);
  const start = performance.now();
  for (let i = 0; i < count; i++) {
    const due = start + (i * 1000) / perSecond;
    while (performance.now() < due) await sleep(due - performance.now());
    send('POST', urls[i % streams], JSON.stringify({ [field]: due, padding: PADDING })).catch((failure) => {
      if (failures++ === 0) console.error(failure.message);
    });
  }
  return count;
}

for (const url of urls) {
  await send('PUT', url);
  follow(url).catch((failure) => {
    console.error(`a reader failed: ${failure.message}`);
    process.exit(1);
  });
}
await append('warmUp', warmUpSeconds);

const before = { server: cpuSeconds(pid), own: cpuSeconds('self'), ms: performance.now() };
const sent = await append('measured', seconds);
for (const end = performance.now() + DRAIN_MS; delays.length < sent && performance.now() < end; ) await sleep(10);
const elapsed = (performance.now() - before.ms) / 1000;
const server = cpuSeconds(pid) - before.server;
const own = cpuSeconds('self') - before.own;

delays.sort((a, b) => a - b);
/** An append that was not delivered counts as infinitely late. @param {number} share */
const percentile = (share) => (delays[Math.ceil(share * sent) - 1] ?? Infinity).toFixed(1);
console.log(`${streams} streams, ${elapsed.toFixed(1)} s: ${sent} appends, ${delays.length} delivered, ${failures} failed with the warm-up`);
console.log(`CPU: server ${(server / elapsed).toFixed(2)} cores (${((server * 1e6) / sent).toFixed(0)} µs per append), this script ${(own / elapsed).toFixed(2)} cores`);
console.log(`delivery: p50 ${percentile(0.5)} ms, p99 ${percentile(0.99)} ms, max ${percentile(1)} ms`);
process.exit(failures === 0 && delays.length === sent ? 0 : 1);
