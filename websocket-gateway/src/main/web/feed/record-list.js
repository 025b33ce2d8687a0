// SPDX-License-Identifier: Apache-2.0
// The newest records of a subscription, up to a limit.

import { rowId, supersedes } from '../client/row-key.js';

/** Added records are merged in batches, at the latest when there are this many beyond the list's length. */
const MAX_UNMERGED = 1000;

/** @typedef {{ partition: number, offset: number, timestamp: number, key: any, value: any }} ListedRecord */

export class RecordList {
  max;
  /** While true, no record is dropped, because older ones that adjoin the list's start are in flight. */
  isPinned = false;
  /** By partition, the newest record that has left the list. Older records continue with these, so the list never has a hole. */
  dropped = new Map();
  #isKeyed;
  /** @type {ListedRecord[]} */
  #records = [];
  /** @type {ListedRecord[]} */
  #added = [];
  #hasBacklog = false;

  /**
   * @param {number} max
   * @param {boolean} isKeyed true to keep only the newest record of each key, and none of a deleted key
   */
  constructor(max, isKeyed) {
    this.max = max;
    this.#isKeyed = isKeyed;
  }

  /** The oldest first. It is the same array until the list changes. */
  get records() {
    if (this.#added.length > 0) this.#merge();
    return this.#records;
  }

  /**
   * @param {ListedRecord} record
   * @param {boolean} isBacklog a backlog arrives partition by partition, so it is sorted by time
   */
  add(record, isBacklog) {
    this.#hasBacklog ||= isBacklog;
    if (this.#added.push(record) > this.#records.length + MAX_UNMERGED) this.#merge();
  }

  /** Adds older records, and raises the limit by as many. @param {ListedRecord[]} older */
  prepend(older) {
    this.max = Math.max(this.max, this.records.length) + older.length;
    this.#records = [...older, ...this.records];
    this.dropped.clear();
  }

  /** @param {(record: ListedRecord) => boolean} isGone */
  remove(isGone) {
    this.#records = this.records.filter((it) => !isGone(it));
  }

  #merge() {
    let all = [...this.#records, ...this.#added];
    if (this.#hasBacklog) all = byTime(all);
    if (this.#isKeyed) all = newestOfEachKey(all);
    for (const { partition, offset } of all.splice(0, this.isPinned ? 0 : all.length - this.max)) {
      this.dropped.set(partition, { partition, offset: Math.max(offset, this.dropped.get(partition)?.offset ?? 0) });
    }
    this.#records = all;
    this.#added = [];
    this.#hasBacklog = false;
  }
}

/**
 * Sorts by time, but keeps the order within each partition. A record counts as no newer than its successors, so that one timestamp far in the
 * future does not move all later records.
 *
 * @param {ListedRecord[]} records
 */
function byTime(records) {
  const times = new Map();
  const timed = records.map((record) => ({ record, time: record.timestamp }));
  for (let i = timed.length - 1; i >= 0; i--) {
    const { partition, timestamp } = records[i];
    times.set(partition, (timed[i].time = Math.min(timestamp, times.get(partition) ?? timestamp)));
  }
  return timed.sort((a, b) => a.time - b.time).map((it) => it.record);
}

/** @param {ListedRecord[]} records */
function newestOfEachKey(records) {
  const newest = new Map();
  for (const record of records) {
    const id = rowId(record.key);
    if (!supersedes(record, newest.get(id))) continue;
    newest.delete(id);
    newest.set(id, record);
  }
  return [...newest.values()].filter((it) => it.value !== null);
}
