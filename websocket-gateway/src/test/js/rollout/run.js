// SPDX-License-Identifier: Apache-2.0
// Runs pages with the real client.js while another program restarts nodes. site.js has the options. The topics inbox, rooms and jobs must exist.
// It prints "ready". Each line of its input names a phase that has ended, and prints its delays. At the end of the input, it checks all pages.

import { cpus } from 'node:os';
import { createInterface } from 'node:readline';
import { Page, ROOM_SIZE } from './page.js';
import { OPTIONS, counts, problems, settle } from './site.js';
import { Workers } from './workers.js';

const OPENED_AT_ONCE = 20 * ROOM_SIZE;
const TICK_MS = 20;
const JOB_MS = 200;

const size = Math.ceil(Number(OPTIONS.pages) / ROOM_SIZE) * ROOM_SIZE;
const pages = [];
const workers = new Workers();
const jobs = setInterval(() => workers.write(), JOB_MS);
while (pages.length < size) {
  const some = Array.from({ length: Math.min(OPENED_AT_ONCE, size - pages.length) }, (none, i) => new Page(pages.length + i));
  pages.push(...some);
  await settle(() => some.flatMap((it) => it.missing()));
  if (problems.length > 0) finish();
}

let due = 0;
let written = 0;
const writes = setInterval(() => {
  for (due += (Number(OPTIONS.rate) * TICK_MS) / 1000; written < due; written++) pages[written % size].write();
}, TICK_MS);
await settle(() => (workers.isReady && pages.every((it) => it.longestDelayMs > 0) ? [] : ['some pages or workers have got no record']));
if (problems.length > 0) finish();
takeDelays();
console.log('ready');

const longest = pages.map(() => 0);
let ticks = cpuTicks();
for await (const phase of createInterface({ input: process.stdin })) {
  const delays = takeDelays();
  delays.forEach((it, i) => (longest[i] = Math.max(longest[i], it)));
  const before = ticks;
  ticks = cpuTicks();
  const idle = Math.round((100 * (ticks.idle - before.idle)) / (ticks.all - before.all));
  console.log(`${phase}: ${summary(delays)}; ${idle} % of the CPU idle; ${problems.length} problems after ${Math.round(process.uptime())} s; ${JSON.stringify(counts)}`);
}

clearInterval(writes);
clearInterval(jobs);
await settle(() => [...pages, workers].flatMap((it) => it.missing()));
console.log(`all phases: ${summary(longest)}; ${JSON.stringify(counts)}`);
finish();

function finish() {
  console.log(problems.length === 0 ? `${size} pages passed` : `${problems.length} problems:\n${problems.slice(0, 30).join('\n')}`);
  process.exit(problems.length === 0 ? 0 : 1);
}

/** On saturated cores, the delays show the machine and not the rollout. */
function cpuTicks() {
  const times = cpus().map((it) => it.times);
  return { idle: times.reduce((sum, it) => sum + it.idle, 0), all: times.flatMap(Object.values).reduce((sum, it) => sum + it, 0) };
}

function takeDelays() {
  const delays = pages.map((it) => it.longestDelayMs);
  for (const page of pages) page.longestDelayMs = 0;
  return delays;
}

function summary(delays) {
  const sorted = delays.filter((it) => it > 0).sort((a, b) => a - b);
  const at = (share) => Math.round(sorted[Math.ceil(share * sorted.length) - 1] ?? 0);
  return `a page's longest delay is ${at(0.5)} ms at p50, ${at(0.99)} ms at p99, and ${at(1)} ms at most`;
}
