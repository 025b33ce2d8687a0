// SPDX-License-Identifier: Apache-2.0
// Measures each side in a process of its own, and prints one line for each turn. The script "run" starts it.

import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { startPostgres } from '../../examples/postgres/postgres.js';
import { LIMIT, startTailrace, startZero, until } from './sides.js';

const ROWS_PER_TENANT = 60;
const TICKS_PER_S = 100;
const SIDES = {
  'Zero': startZero,
  'Tailrace, poll.interval.ms=500': (postgres) => startTailrace(postgres, 500),
  'Tailrace, poll.interval.ms=5': (postgres) => startTailrace(postgres, 5),
};

const [clients = 600, rate = 100, seconds = 30, rounds = 3] = process.argv.slice(2).map(Number);
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

if (process.env.BENCH_SIDE) {
  await measure(process.env.BENCH_SIDE);
  process.exit(0);
}
console.log(`${clients} clients, ${rate} writes a second, ${seconds} s. CPU is in ms for a write.\n`);
console.log('| side | server | Debezium | both | PostgreSQL | clients | writes a second | p50, ms | p99, ms |\n|---|--:|--:|--:|--:|--:|--:|--:|--:|');
for (let round = 0; round < rounds; round++) {
  for (const side of Object.keys(SIDES)) execFileSync(process.execPath, [...process.execArgv, ...process.argv.slice(1)], { stdio: 'inherit', env: { ...process.env, BENCH_SIDE: side } });
}

async function measure(name) {
  const rows = clients * ROWS_PER_TENANT;
  const postgres = await startPostgres();
  await postgres.sql(`
    create table tickets (id int primary key, tenant_id text not null, status text not null, subject text not null, version int not null);
    insert into tickets select n, 't' || n % ${clients}, 'open', 'The parcel of order ' || n || ' has not arrived', n from generate_series(0, ${rows - 1}) n;
    create index on tickets (tenant_id, status, version desc, id);`);
  const side = await SIDES[name](postgres);

  // Version v belongs to tenant v % clients, and replaces that tenant's oldest row.
  let version = rows;
  let latencies;
  const dueMs = new Map();
  const shown = Array.from({ length: clients }, () => []);
  const isCurrent = (versions, tenant) => versions.length === LIMIT && versions[0] >= version - clients && versions[0] % clients === tenant && versions.every((it, i) => it === versions[0] - i * clients);
  for (let tenant = 0; tenant < clients; tenant++) {
    await side.open(`t${tenant}`, (tickets) => {
      shown[tenant] = tickets.map((it) => it.version);
      for (let arrived = shown[tenant][0]; dueMs.has(arrived); arrived -= clients) {
        latencies.push(performance.now() - dueMs.get(arrived));
        dueMs.delete(arrived);
      }
    });
    if (tenant % 20 === 0 || tenant === clients - 1) await until('the first rows', () => shown.slice(0, tenant + 1).every(isCurrent));
  }

  const psql = spawn(postgres.psql[0], ['-Xq', ...postgres.psql.slice(1)], { stdio: ['pipe', 'ignore', 'inherit'] });
  const writes = rate * seconds;
  async function write(count) {
    latencies = [];
    const startMs = performance.now();
    for (let i = 0; i < count; i++, version++) {
      dueMs.set(version, startMs + (i * 1000) / rate);
      if (dueMs.get(version) > performance.now()) await sleep(Math.max(1, dueMs.get(version) - performance.now()));
      psql.stdin.write(`update tickets set version = ${version} where id = ${version % rows};\n`);
    }
    await until('the last rows', () => shown.every(isCurrent));
    return (count * 1000) / (performance.now() - startMs);
  }

  await write(2 * writes); // warms up
  const usage = () => [cpuMs(side.server), cpuMs(side.connector), cpuMs(postgres.pid), (process.cpuUsage().user + process.cpuUsage().system) / 1000];
  const before = usage();
  const reached = await write(writes);
  const [server, connector, database, load] = usage().map((it, i) => (it - before[i]) / writes);
  latencies.sort((a, b) => a - b);
  const cpu = [server, connector, server + connector, database, load].map((it) => it.toFixed(2));
  console.log(`| ${[name, ...cpu, ...[reached, ...[0.5, 0.99].map((it) => latencies[Math.floor(it * writes)])].map(Math.round)].join(' | ')} |`);
}

/** Returns the CPU time of a process and its descendants, including those that have ended. */
function cpuMs(root) {
  const all = readdirSync('/proc').filter((it) => /^\d+$/.test(it)).flatMap((pid) => {
    try {
      const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ').at(-1).split(' ').map(Number);
      return { pid: Number(pid), parent: fields[1], ticks: fields.slice(11, 15).reduce((a, b) => a + b) };
    } catch {
      return []; // it has just ended
    }
  });
  const ticks = (pid) => all.reduce((sum, it) => sum + (it.pid === pid ? it.ticks : it.parent === pid ? ticks(it.pid) : 0), 0);
  return (ticks(root) * 1000) / TICKS_PER_S;
}
