// SPDX-License-Identifier: Apache-2.0
// A live dashboard of machines. This program plays the machines, and writes what they measure and which repairs they need.

import { ask, createTopic, serve, startNode } from '../site.js';

const MACHINES = ['Press 1', 'Press 2', 'Oven', 'Paint shop', 'Packing', 'Crane'];
const PROBLEMS = ['Worn belt', 'Oil leak', 'Loose guard', 'Blocked filter'];
const TICKETS = 10;
const degrees = new Map(MACHINES.map((it, i) => [it, 40 + 5 * i]));

await startNode();
await createTopic('machines');
await createTopic({ name: 'repairs', configs: { 'cleanup.policy': 'compact' } }, ...[0, 1, 2, 3].map((ticket) => repair(ticket, 'open')));

function repair(ticket, status) {
  return { key: `R-${100 + ticket}`, value: { status, machine: MACHINES[ticket % MACHINES.length], problem: PROBLEMS[ticket % PROBLEMS.length] } };
}

async function changeRepair() {
  const change = repair(Math.floor(Math.random() * TICKETS), Math.random() < 0.5 ? 'open' : 'done');
  await ask('/v1/topics/repairs/records', [change]).catch((failure) => console.error(failure.message));
  setTimeout(changeRepair, 1500);
}

async function measure() {
  const readings = MACHINES.map((key) => {
    degrees.set(key, degrees.get(key) + (Math.random() - 0.5) * 4 + (55 - degrees.get(key)) / 40);
    return { key, value: { degrees: Number(degrees.get(key).toFixed(1)), parts: Math.round(80 + Math.random() * 40) } };
  });
  await ask('/v1/topics/machines/records', readings).catch((failure) => console.error(failure.message));
  setTimeout(measure, 500);
}

await measure();
await changeRepair();
serve(import.meta.url);
