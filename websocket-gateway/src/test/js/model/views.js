// SPDX-License-Identifier: Apache-2.0
// The views of the model's page, and what each must show for a given log.

const TABLE = { mode: 'latest-per-key', from: 'earliest' };
const RECENT = 5;

/** Returns the current record of each key: the last one of each partition, and of those the newest. */
export function currentRows(log) {
  const lastInPartition = new Map(log.map((it) => [`${it.partition} ${it.key}`, it]));
  const oldestFirst = [...lastInPartition.values()].sort((a, b) => a.timestamp - b.timestamp || a.partition - b.partition);
  return [...new Map(oldestFirst.map((it) => [it.key, it])).values()].filter((it) => it.value !== null);
}

const rowsWhere = (matches) => (log) => currentRows(log).filter((it) => matches(JSON.parse(it.value), it.key));

/** `expected` gets the committed records that the user's token covers. */
export const VIEWS = [
  { name: 'all orders', topic: 'orders', options: TABLE, expected: currentRows },
  { name: 'open orders', topic: 'orders', options: { ...TABLE, filter: { json: { status: 'open' } } }, expected: rowsWhere((it) => it.status === 'open') },
  {
    name: 'large shared orders, in a small window',
    topic: 'orders',
    options: { ...TABLE, filter: { keyPrefix: 'all-', json: { amount: { ge: 5 } } }, window: { records: 2, bytes: 4096 } },
    expected: rowsWhere((it, key) => key.startsWith('all-') && it.amount >= 5),
  },
  { name: 'whole chat', topic: 'chat', options: { from: 'earliest', limit: 1000 }, expected: (log) => log },
  { name: 'recent chat', topic: 'chat', options: { from: { last: RECENT }, limit: RECENT }, expected: (log) => log.slice(-RECENT) },
];

/** Returns a text that is equal for equal contents. Every written value has its own id. The order matters only in a list. */
export function contents(view, records) {
  const lines = records.map((it) => `${it.key}=${JSON.parse(it.value).id}`);
  return (view.options.mode ? lines.sort() : lines).join(' ');
}
