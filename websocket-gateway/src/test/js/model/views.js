// SPDX-License-Identifier: Apache-2.0
// The views of the model's page, and what each must show for a given log.

import { decode } from './producers.js';

const TABLE = { mode: 'latest-per-key', from: 'earliest' };
const RECENT = 5;

/** Returns the current record of each key: the last one of each partition, and of those the newest. */
export function currentRows(log) {
  const lastInPartition = new Map(log.map((it) => [`${it.partition} ${it.key}`, it]));
  const oldestFirst = [...lastInPartition.values()].sort((a, b) => a.timestamp - b.timestamp || a.partition - b.partition);
  return [...new Map(oldestFirst.map((it) => [it.key, it])).values()].filter((it) => it.value !== null);
}

/** Returns true if a key's newest timestamp belongs to different values in two partitions. A table may then stay partial. */
export function hasTie(log) {
  const last = [...new Map(log.map((it) => [`${it.partition} ${it.key}`, it])).values()];
  const newest = last.filter((it) => !last.some((other) => other.key === it.key && other.timestamp > it.timestamp));
  return newest.some((it) => newest.some((other) => other.key === it.key && other.value !== it.value));
}

const rowsWhere = (matches) => (log) => currentRows(log).filter((it) => decode(it.value) !== null && matches(decode(it.value), it.key));
const sorted = (rows, compare) => (log) => rows(log).sort((a, b) => compare(decode(a.value), decode(b.value)) || (a.key < b.key ? -1 : 1));
const allRows = rowsWhere(() => true);

/** `expected` gets the committed records that the user's token covers. With `orderBy`, it returns the rows before the limit applies. */
export const VIEWS = [
  { name: 'all orders', topic: 'orders', options: TABLE, expected: allRows },
  { name: 'open orders', topic: 'orders', options: { ...TABLE, filter: { json: { status: 'open' } } }, expected: rowsWhere((it) => it.status === 'open') },
  {
    name: 'large shared orders, in a small window',
    topic: 'orders',
    options: { ...TABLE, filter: { keyPrefix: 'all-', json: { amount: { ge: 5 } } }, window: { records: 2, bytes: 4096 } },
    expected: rowsWhere((it, key) => key.startsWith('all-') && it.amount >= 5),
  },
  {
    name: 'largest open orders',
    topic: 'orders',
    options: { ...TABLE, filter: { json: { status: 'open' } }, orderBy: '-amount', limit: 2, total: true, window: { records: 1, bytes: 4096 } },
    expected: sorted(rowsWhere((it) => it.status === 'open'), (a, b) => b.amount - a.amount),
  },
  { name: 'oldest orders', topic: 'orders', options: { ...TABLE, orderBy: 'id', limit: 3 }, expected: sorted(allRows, (a, b) => a.id - b.id) },
  {
    name: 'orders of some amounts',
    topic: 'orders',
    options: { ...TABLE, filter: { json: { amount: { in: [0, 2, 3, 7, 9] } } }, orderBy: ['status', '-id'], total: true },
    expected: sorted(rowsWhere((it) => [0, 2, 3, 7, 9].includes(it.amount)), (a, b) => a.status.localeCompare(b.status) || b.id - a.id),
  },
  { name: 'whole chat', topic: 'chat', options: { from: 'earliest', limit: 1000 }, expected: (log) => log },
  { name: 'recent chat', topic: 'chat', options: { from: { last: RECENT }, limit: RECENT }, expected: (log) => log.slice(-RECENT) },
];

/** Returns a text that is equal for equal contents. Every written value has its own id. The order matters only in a list, and with `orderBy`. */
export function contents(view, records) {
  const lines = records.map((it) => `${it.key}=${decode(it.value)?.id}`);
  return (view.options.mode && !view.options.orderBy ? lines.sort() : lines).join(' ');
}
