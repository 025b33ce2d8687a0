// SPDX-License-Identifier: Apache-2.0
// Compares views with PostgreSQL: first their values, and then fixed and random queries, while leaders and the connector are killed.
// PostgresViewsIT runs it.

import assert from 'node:assert/strict';
import { createPrivateKey, sign } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { inspect, isDeepStrictEqual } from 'node:util';
import { WebSocket } from 'ws';
import { debeziumLog, startDebezium } from '../../../../../examples/postgres/debezium.js';
import { startPostgres } from '../../../../../examples/postgres/postgres.js';
import { connect } from '../../../main/web/client.js';
import { workerApi } from '../connect-worker.js';
import { judge, until } from '../view-judge.js';
import { CONNECTOR, STRICT_CONNECTOR, TABLES, UNSET_IDENTITIES, cases } from './cases.js';
import { Lists } from './lists.js';
import { ADD_COLUMNS, COLUMNS, Changes, QUERIES, SCHEMA, comparable, select } from './tickets.js';

const { seed, rounds, size, brokers, gateways, faults, signingKey } = JSON.parse(process.argv[2]);
const BURSTS = 12;

const postgres = await startPostgres();
const worker = await workerApi();
const changes = new Changes(seed);
const admin = token({ sub: 'admin' });
const lists = new Lists(seed, size, { sql: postgres.sql, ask, connect: connectAs, metric });
const times = (count, statement) => Array.from({ length: count }, statement).join('\n');
let connector;
let clients = 0;
let comparedRows = 0;

try {
  await run();
  console.log(`seed ${seed} passed: ${rounds} rounds, ${comparedRows} rows compared, random queries: ${inspect(lists.judged)}`);
  process.exit(0);
} catch (failure) {
  console.log(`seed ${seed} failed`, failure.stack, await ask('views/tickets').catch(String), connector && debeziumLog(postgres));
  process.exit(1);
}

async function run() {
  await postgres.sql(TABLES + SCHEMA + times(200, () => changes.insert()) + lists.table());
  // Debezium's topics have one partition by default.
  await ask('topics', { name: 'shop.public.tickets', partitions: seed % 2 === 1 ? 1 : 3, replicationFactor: 3 });
  await ask('topics', { name: 'shop.public.shipments', partitions: 1, replicationFactor: 3 });
  await ask('views', { name: 'tickets', source: 'shop.public.tickets', by: 'tenant', claim: 'org', columns: COLUMNS, replicationFactor: 3, check: false });
  startConnector({ listeners: worker.url });
  for (const gateway of gateways) await until(() => ask('views/tickets', undefined, gateway).then(() => null, String));
  const pages = [...changes.tenants, ['a*', 7]].flatMap(open);
  await compare('the snapshot', pages);
  await judgeValues();
  await lists.open(3);
  await lists.compare('the snapshot');

  for (let round = 1; round <= rounds; round++) {
    changes.tenants.push(`new ${round} é`);
    pages.push(...open(changes.tenants.at(-1)));
    await lists.walkDuring(() => changeAndKill(round));
    await compare(`round ${round}`, pages);
    await lists.compare(`round ${round}`);
    const fresh = changes.tenants.flatMap(open);
    await compare(`new pages after round ${round}`, fresh);
    for (const page of fresh) page.client.close();
  }
  await until(async () => {
    const { state, rows, unreadableRows } = await ask('views/tickets');
    const expected = Number(await postgres.sql('select count(*) from tickets'));
    return state === 'current' && rows === expected && unreadableRows === 0 ? null : `the view is not current with ${expected} rows`;
  });
  await lists.changeAType();
  await lists.addAnUnfilledColumn();
}

async function changeAndKill(round) {
  let fault;
  for (let burst = 0; burst < BURSTS; burst++) {
    if (round === 1 && burst === 2) {
      await postgres.sql(ADD_COLUMNS);
      changes.hasNote = true;
    }
    if (round % 4 === 3 && burst === 2) await postgres.sql(changes.truncate() + times(100, () => changes.insert()));
    await postgres.sql(times(15, () => changes.transaction()));
    await lists.change({ isBulk: burst === 1 });
    // The leader dies while it fills these columns.
    if (round === 1 && burst === 4) await lists.addColumns();
    if (burst === 4) fault = Promise.all([killLeader(), round % 2 === 0 && killConnector()]).then(() => null, (failure) => failure);
    await sleep(100);
  }
  assert.ifError(await fault);
  await postgres.sql(times(15, () => changes.transaction()));
  await lists.change({ isBulk: false });
}

async function judgeValues() {
  await until(async () => (await postgres.sql(UNSET_IDENTITIES)) || null);
  await worker.add({ ...(await worker.settingsOf('shop')), ...STRICT_CONNECTOR });
  const client = connect(`${gateways[0]}v1/socket`, { WebSocket, token: admin });
  await judge(cases(postgres), { sql: postgres.sql, ask, client });
  client.close();
  await postgres.sql("insert into amounts values ('a', 'NaN')");
  await until(async () => (/amounts.amount/.test(await worker.failureOf('strict')) ? null : 'the strict connector has not stopped at NaN'));
}

/** The worker stores its position every few seconds, so its successor repeats some changes. */
function startConnector(more = {}) {
  connector = startDebezium(postgres, brokers, { worker: { 'offset.flush.interval.ms': 5000, ...more }, connector: CONNECTOR });
}

async function killConnector() {
  connector.kill('SIGKILL');
  await once(connector, 'exit');
  startConnector();
}

async function killLeader() {
  const response = await fetch(`${faults}disturb`, { method: 'POST', body: '{}' });
  assert.ok(response.ok, await response.text());
}

/** Connects to the next node, with a token whose claim is `org`. */
function connectAs(org) {
  return connect(`${gateways[clients++ % gateways.length]}v1/socket`, { WebSocket, token: token({ sub: `user-${clients}`, org }) });
}

/** Opens all fixed queries. */
function open(org) {
  const tenants = [org].flat().map(String);
  const client = connectAs(org);
  return QUERIES.map((query) => {
    const page = { client, tenants, query, table: client.table('tickets', query.options) };
    watch(page).catch((failure) => (page.failure = failure));
    return page;
  });
}

/** Checks what must hold at every moment, also while the page is behind. */
async function watch({ table, tenants }) {
  for await (const rows of table) {
    for (const { json } of rows) {
      assert.ok(tenants.includes(json.tenant), `${tenants} got a row of ${json.tenant}`);
      assert.deepEqual(Object.keys(json), COLUMNS);
      assert.doesNotMatch(json.body ?? '', /debezium/);
    }
  }
}

/** Waits until all pages are live and equal PostgreSQL at the same moment. */
async function compare(when, pages) {
  const lines = await postgres.sql(pages.map((it) => select(it.tenants, it.query)).join('\n'));
  const expected = lines.split('\n').map((it) => JSON.parse(it)).map(({ rows, total }) => ({ rows: rows.map(comparable), total }));
  await until(() => {
    assert.equal(connector.exitCode, null, 'the connector has ended');
    for (const page of pages) assert.ifError(page.failure);
    for (const [i, page] of pages.entries()) {
      const found = difference(page.table, expected[i]);
      if (found) return `${when}, ${page.tenants}, ${JSON.stringify(page.query.options)}: ${found}`;
    }
    return null;
  });
  comparedRows += expected.flatMap((it) => it.rows).length;
  console.log(`${when}: ${pages.length} pages equal PostgreSQL`);
}

function difference(table, { rows, total }) {
  if (table.state !== 'live' || table.partial) return `the table is ${table.state}, partial: ${table.partial}`;
  const shown = table.rows.map((it) => comparable(it.json));
  for (let at = 0; at < Math.max(rows.length, shown.length); at++) {
    if (!isDeepStrictEqual(shown[at], rows[at])) return inspect({ at, page: shown[at], sql: rows[at] }, { maxStringLength: 40 });
  }
  return table.total === total ? null : `the total is ${table.total}, but ${total} in SQL`;
}

async function ask(path, body, gateway = gateways[0], method = body ? 'POST' : 'GET') {
  const headers = { authorization: `Bearer ${admin}`, 'content-type': 'application/json' };
  const response = await fetch(`${gateway}v1/admin/${path}`, { method, headers, body: JSON.stringify(body) });
  assert.ok(response.ok, await response.clone().text());
  return method === 'GET' || method === 'POST' ? response.json() : undefined;
}

/** Returns the value of a metric at each node. */
function metric(name) {
  return Promise.all(gateways.map(async (gateway) => {
    const text = await (await fetch(`${gateway}metrics`, { headers: { authorization: `Bearer ${admin}` } })).text();
    return Number(text.split('\n').find((it) => it.startsWith(`${name} `))?.slice(name.length));
  }));
}

/** Signs a token as an OIDC provider does. */
function token(claims) {
  const now = Math.floor(Date.now() / 1000);
  const parts = [{ alg: 'RS256', kid: signingKey.kid }, { iss: 'login', aud: 'pages', iat: now, exp: now + 36_000, ...claims }];
  const text = parts.map((it) => Buffer.from(JSON.stringify(it)).toString('base64url')).join('.');
  return `${text}.${sign('sha256', Buffer.from(text), createPrivateKey({ key: signingKey, format: 'jwk' })).toString('base64url')}`;
}
