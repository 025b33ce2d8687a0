// SPDX-License-Identifier: Apache-2.0
// The two systems. Each starts on a database, and returns its processes and a function that opens a tenant's newest tickets.

import { spawn } from 'node:child_process';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { Zero, createBuilder, createSchema, defineQueries, defineQuery, number, string, table } from '@rocicorp/zero';
import { handleQueryRequest } from '@rocicorp/zero/server';
import { startDebezium } from '../../examples/postgres/debezium.js';
import { ask } from '../../examples/site.js';
import { connect } from '../../websocket-gateway/src/main/web/client.js';

export const LIMIT = 50;

export async function until(what, condition) {
  const deadline = performance.now() + 600_000;
  while (!(await condition())) {
    if (performance.now() > deadline) throw new Error(`timed out while waiting for ${what}`);
    await sleep(100);
  }
}

/** Starts a server that ends with this program, and waits until the URL responds. */
async function startServer(url, program, words, env) {
  const server = spawn(program, words, { env, detached: true, stdio: ['ignore', process.stderr, process.stderr] });
  const kill = () => process.kill(-server.pid, 'SIGKILL');
  process.prependListener('exit', kill);
  server.on('exit', () => {
    process.off('exit', kill);
    throw new Error(`${program} has ended`);
  });
  await until(url, () => fetch(url).then((it) => it.ok, () => false));
  return server;
}

export async function startTailrace(postgres, pollMs) {
  const node = await startServer('http://localhost:8080/readyz', process.env.TAILRACE, ['start', '-o', `log.dirs=${join(postgres.folder, 'node')}`], { ...process.env, TAILRACE_LOG_LEVEL: 'WARN' });
  const debezium = startDebezium(postgres, 'localhost:9092', { jvm: [], connector: { 'poll.interval.ms': pollMs, 'replica.identity.autoset.values': undefined } });
  const columns = ['id', 'tenant_id', 'status', 'subject', 'version'];
  await ask('/v1/admin/views', { name: 'tickets', source: 'shop.public.tickets', by: 'tenant_id', columns, check: false });
  return {
    server: node.pid,
    connector: debezium.pid,
    async open(tenant, onRows) {
      const { token } = await ask('/v1/tokens', { seconds: 86400, topics: ['tickets'], access: 'read', keys: [`${tenant}/*`] });
      connect('ws://localhost:8080/v1/socket', { token })
        .table('tickets', { filter: { json: { status: 'open' } }, orderBy: '-version', limit: LIMIT })
        .subscribe((rows) => onRows(rows.map((it) => it.json)));
    },
  };
}

export async function startZero(postgres) {
  const schema = createSchema({ tables: [table('tickets').columns({ id: number(), tenant_id: string(), status: string(), subject: string(), version: number() }).primaryKey('id')] });
  const newest = (tenant) => createBuilder(schema).tickets.where('tenant_id', tenant).where('status', 'open').orderBy('version', 'desc').limit(LIMIT);
  const queries = defineQueries({ newest: defineQuery(({ args }) => newest(args)) });
  // Zero asks the application's backend what a query means. That CPU is not counted.
  createServer(async (request, response) => {
    const result = await handleQueryRequest({ handler: (name, tenant) => newest(tenant), schema, userID: null, query: {}, body: await json(request) });
    response.setHeader('content-type', 'application/json').end(JSON.stringify(result));
  }).listen(3000, '127.0.0.1');
  const cache = await startServer('http://127.0.0.1:4848/', process.execPath, ['node_modules/@rocicorp/zero/out/zero/src/cli.js'], {
    DO_NOT_TRACK: '1',
    NODE_ENV: 'production',
    ZERO_ADMIN_PASSWORD: postgres.password,
    ZERO_ENABLE_TELEMETRY: 'false',
    ZERO_LOG_LEVEL: 'error',
    ZERO_MUTATE_URL: 'http://127.0.0.1:3000/unused',
    ZERO_QUERY_URL: 'http://127.0.0.1:3000/query',
    ZERO_REPLICA_FILE: join(postgres.folder, 'zero.db'),
    ZERO_UPSTREAM_DB: `postgres://shop:${postgres.password}@127.0.0.1:${postgres.port}/postgres`,
  });
  return {
    server: cache.pid,
    async open(tenant, onRows) {
      new Zero({ cacheURL: 'http://127.0.0.1:4848', storageKey: tenant, schema, kvStore: 'mem', logLevel: 'error' }).materialize(queries.newest(tenant)).addListener(onRows);
    },
  };
}
