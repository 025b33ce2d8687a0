// SPDX-License-Identifier: Apache-2.0
// Keys and values that other programs wrote, against a real node. ClientChannelsIT starts the node, and passes its address.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WebSocket } from 'ws';
import { connect } from '../../main/web/client.js';
import { NODE, backend, page, tokenFor } from './real-node.js';

const IDS = ['1541815603606036481', '1541815603606036482'];

/** Creates a topic, and a page that may use it. */
async function site(t, topic, configs) {
  await backend('admin/topics', { name: topic, partitions: 2, configs: { 'cleanup.policy': 'compact', ...configs } });
  const { client } = page(t, await tokenFor('mira', [{ topic }]));
  return {
    client,
    write: (records) => backend(`topics/${topic}/records`, records),
    rows: (filter) => client.table(topic, { filter }).until((rows) => rows),
    /** Checks that each way to name a key finds its row. */
    async findsEachRow(count) {
      const table = client.table(topic);
      assert.equal((await table.until((rows) => rows)).length, count);
      for (const row of table.rows) {
        for (const key of [row.key, row.keyJson, row.keyPayload]) assert.deepEqual([table.get(key), await client.get(topic, key)], [row, row]);
        for (const filter of [{ key: row.key }, { keyJson: row.keyJson }]) assert.deepEqual(await this.rows(filter), [row]);
      }
    },
  };
}

test('ids of 64 bits stay apart', async (t) => {
  const it = await site(t, 'long-ids');
  await it.write(IDS.map((id) => ({ key: `{"id": ${id}}`, value: `{"id":${id}}` })));
  for (const id of [IDS[1], BigInt(IDS[1]), { in: new Set([7, IDS[1]]) }]) assert.deepEqual((await it.rows({ json: { id } })).map((row) => row.json.id), [IDS[1]]);
  await it.findsEachRow(2);
});

test('the envelope of Kafka Connect gives its fields their types', async (t) => {
  const it = await site(t, 'envelopes');
  const fields = [{ field: 'amount', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '2' } }, { field: 'due', name: 'io.debezium.time.Date' }];
  const ticket = (id, amount, due) => ({ key: { schema: { type: 'struct' }, payload: { id } }, value: { schema: { type: 'struct', fields }, payload: { amount, due } } });
  let next;
  await new Promise((onEvent) => (next = it.client.subscribe('envelopes', { filter: { json: { amount: 250 } }, onEvent }).next()));
  await it.write([ticket(1, 'B8Y=', 20823), ticket(2, 'Yag=', 20900)]);
  assert.deepEqual((await next).value.keyPayload, { id: 2 });
  for (const filter of [{ json: { amount: { lt: 100 } } }, { json: { 'payload.due': { lt: '2027-01-31' } } }, { key: { id: 1 } }]) {
    assert.deepEqual((await it.rows(filter)).map((row) => [row.payload, row.json.payload.amount, row.decoded]), [[{ amount: 19.9, due: '2027-01-05' }, 'B8Y=', undefined]]);
  }
  await it.findsEachRow(2);
  assert.equal(await it.client.get('envelopes', { id: 3 }), null);

  const limited = page(t, await tokenFor('zoe', [{ topic: 'envelopes', keys: ['{"id":1}', JSON.stringify(ticket(2).key)] }]));
  assert.equal(await limited.client.get('envelopes', { id: 1 }), null, 'the token does not name the stored key');
});

test('a topic can have the numbers of Kafka', async (t) => {
  const it = await site(t, 'counts', { 'http.key.number.format': 'long', 'http.value.number.format': 'long' });
  const long = (number) => ({ base64: Buffer.from(BigInt64Array.of(BigInt(number)).buffer).reverse().toString('base64') });
  await it.write([[2, 3], [200, 1], [IDS[0], -1]].map(([key, value]) => ({ key: long(key), value: long(value) })));
  assert.equal((await it.client.get('counts', 2n)).json, 3);
  assert.deepEqual((await it.rows({ json: { $: { lt: 0 } } })).map((row) => row.keyJson), [IDS[0]]);
  await it.findsEachRow(3);
});

test('keys of Avro are found in each version of their schema', async (t) => {
  const it = await site(t, 'avro-keys');
  for (const [type, id] of [['int', 1], ['long', 200]]) {
    await backend('../subjects/avro-keys-key/versions', { schema: JSON.stringify({ type: 'record', name: 'Key', fields: [{ name: 'id', type }] }) });
    await it.client.publish('avro-keys', id, { key: { id }, encode: { key: true } });
  }
  await it.findsEachRow(2);
});

test('a client whose first handshake fails does not poll while WebSockets work', async (t) => {
  await site(t, 'busy');
  let attempts = 0;
  class FailsOnce extends WebSocket {
    constructor(url, protocol) {
      super(attempts++ === 0 ? `${url}/none` : url, protocol);
    }
  }
  const client = connect(`${NODE}v1/socket`, { WebSocket: FailsOnce, token: await tokenFor('mira', [{ topic: 'busy' }]) });
  t.after(() => client.close());
  const requests = t.mock.method(globalThis, 'fetch');
  const { setTimeout: later } = globalThis;
  t.mock.method(globalThis, 'setTimeout', (run, ms, ...rest) => later(run, ms >= 1000 ? 10 * ms : ms, ...rest)); // a stalled machine must not decide
  await client.publish('busy', 1, { key: 'a' });
  assert.deepEqual(requests.mock.calls.map((it) => new URL(it.arguments[0]).searchParams.get('op')), [null, 'open', 'close']);
});

test('only a listed origin may poll with cookies', async () => {
  const allows = async (origin) => (await fetch(`${NODE}v1/socket?op=close`, { method: 'POST', headers: { origin }, body: 'none' })).headers;
  const listed = await allows('https://app.example');
  assert.deepEqual(['origin', 'credentials'].map((it) => listed.get(`access-control-allow-${it}`)), ['https://app.example', 'true']);
  assert.equal((await allows('http://localhost:1')).get('access-control-allow-credentials'), null);
});
