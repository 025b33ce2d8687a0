// SPDX-License-Identifier: Apache-2.0
// Does one job of PageJobs, and prints the checksum of what it has received.

import { readFileSync } from 'node:fs';
import { connect } from './client.mjs';

const { HTTP, TOPIC, ROWS, FILE, KEYS, REPEATS, IN_FLIGHT, OPTIONS = '{}' } = process.env;
const ROOM_SIZE = 10;

const open = () => connect(`ws://${HTTP}/v1/socket`);
const client = open();
let checksum = 0;

const add = (row) => (checksum += Number(row.ref.slice('ref-'.length)));
const input = () => readFileSync(FILE, 'utf8').trimEnd().split('\n').map((line) => line.split('\t'));

async function each(items, inFlight, call) {
  const queue = items.values();
  await Promise.all(Array.from({ length: inFlight }, async () => {
    for (const item of queue) await call(item);
  }));
}

async function take(records, count, action) {
  for await (const record of records) {
    action(record);
    if (--count === 0) return;
  }
}

/** Each row is a page with a connection of its own. `meet` returns the rows of all pages in its room, which the room's first page counts. */
async function inRooms(meet) {
  const rows = input().map(([, value]) => JSON.parse(value));
  const firsts = rows.filter((row) => row.id % ROOM_SIZE === 0);
  await each(firsts, 5, async ({ id }) => {
    const room = rows.slice(id, id + ROOM_SIZE);
    const [seen] = await Promise.all(room.map((row) => meet(open(), `room${id}`, row, room.length)));
    seen.forEach(add);
  });
}

const jobs = {
  publish: () => each(input(), 1_000, ([key, value]) => client.publish(TOPIC, value, { key })),

  replay: () => take(client.subscribe(TOPIC, { from: 'earliest' }), Number(ROWS), (record) => add(record.json)),

  async share() {
    const accepted = [];
    const records = client.share(TOPIC, { group: `group${process.pid}`, window: { records: 500 } });
    while (accepted.length < Number(ROWS)) {
      const { value: record } = await records.next();
      accepted.push(record.accept().then(() => add(record.json)));
    }
    await Promise.all(accepted);
  },

  async table() {
    const table = client.table(TOPIC, JSON.parse(OPTIONS));
    await table.until(() => table.state === 'live');
    table.rows.forEach((row) => add(row.json));
  },

  async query() {
    for (let i = 0; i < Number(REPEATS); i++) {
      const { rows, total } = await client.query(TOPIC, JSON.parse(OPTIONS));
      rows.forEach((row) => add(row.json));
      checksum += total;
    }
  },

  get: () => each(JSON.parse(KEYS), 1, async (key) => add((await client.get(TOPIC, `${key}`)).json)),

  request: () => each(input(), Number(IN_FLIGHT), async ([key, value]) => add(await client.request(TOPIC, value, { key }))),

  presence: () => inRooms((page, key, row, size) => new Promise((resolve, reject) => {
    page.presence(TOPIC, { key, data: row }).subscribe({
      next: (members) => members.length === size && resolve(members.map((member) => member.data)),
      error: reject,
    });
  })),

  announce: () => inRooms(async (page, key, row, size) => {
    const seen = [];
    const records = page.subscribe(TOPIC, { from: 'earliest', filter: { key } });
    await Promise.all([take(records, size, (record) => seen.push(record.json)), page.publish(TOPIC, row, { key })]);
    return seen;
  }),
};

await jobs[process.argv[2]]();
console.log(`ref-${checksum}`);
process.exit(0);
