// SPDX-License-Identifier: Apache-2.0
// Each tenant's tickets, live from PostgreSQL. This backend only writes SQL and issues tokens; Debezium and a view do the rest.

import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { ask, createTopic, serve, startNode } from '../site.js';
import { debeziumLog, fetchLibraries, startDebezium } from './debezium.js';
import { startPostgres } from './postgres.js';

const TENANTS = ['acme', 'globex'];
const VIEW = {
  name: 'example-tickets',
  source: 'example.public.tickets',
  by: 'tenant_id',
  columns: ['id', 'subject', 'status', 'amount', 'updated_at'],
};

// The servers stop when this program exits.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => process.exit());

fetchLibraries();
const postgres = await startPostgres();
await postgres.sql(readFileSync(new URL('tickets.sql', import.meta.url), 'utf8'));
await startNode();

// Each run has a new database, so the rows of the last run must go.
for (const topic of [VIEW.name, VIEW.source]) {
  await ask(`/v1/admin/topics/${topic}`, undefined, 'DELETE').catch((failure) => {
    if (failure.code !== 'unknown-topic-or-partition') throw failure;
  });
}
await createTopic(VIEW.source);

console.error('Starting Debezium');
const get = (path) => ask(`/v1/admin/${path}`, undefined, 'GET');
const { host, port } = (await get('cluster')).brokers[0].listeners[0];
const fail = (what) => {
  throw new Error(`${what}\n${debeziumLog(postgres)}`);
};
startDebezium(postgres, `${host}:${port}`, { connector: { 'topic.prefix': 'example' } }).on('exit', () => fail('Debezium has ended'));
for (let seconds = 0; !(await get(`topics/${VIEW.source}`)).records; seconds++) {
  if (seconds === 300) fail(`Debezium has written nothing to ${host}:${port}`);
  await sleep(1000);
}
await ask('/v1/admin/views', VIEW);

console.error(`To change rows yourself, run: ${postgres.psql.join(' ')}`);
serve(import.meta.url, {
  async '/token'(request) {
    const tenant = tenantOf(request);
    return (await ask('/v1/tokens', { name: tenant, grants: [{ topic: VIEW.name, access: 'read', keys: [`${tenant}/*`] }] })).token;
  },

  '/add': (request) => change(request, "insert into tickets (tenant_id, subject) values (:'tenant', :'subject')"),
  '/status': (request) => change(request, "update tickets set status = :'status', updated_at = now() where id = :'id' and tenant_id = :'tenant'"),
  '/move': (request) => change(request, "update tickets set tenant_id = :'other', updated_at = now() where id = :'id' and tenant_id = :'tenant'"),
  '/delete': (request) => change(request, "delete from tickets where id = :'id' and tenant_id = :'tenant'"),
});

/** A real application takes the tenant from the user's session. */
function tenantOf({ tenant }) {
  if (!TENANTS.includes(tenant)) throw new Error('there is no such tenant');
  return tenant;
}

function change(request, statement) {
  const { id, subject, status } = request;
  const tenant = tenantOf(request);
  return postgres.sql(statement, { id, subject, status, tenant, other: TENANTS.find((it) => it !== tenant) });
}
