// SPDX-License-Identifier: Apache-2.0
// The identity of a row, and the order of its versions.

/** Half a surrogate pair, which no key in UTF-8 has. */
const NOT_TEXT = '\ud800';

/** Returns a value for a Map that is equal for equal keys. @param {string | Uint8Array | null} key */
export function rowId(key) {
  return key instanceof Uint8Array ? NOT_TEXT + key.join() : key;
}

/**
 * Returns true if a record that arrives now replaces an earlier one of its key. Between partitions the timestamp decides, as for `get`.
 *
 * @param {{ partition: number, timestamp: number }} record
 * @param {{ partition: number, timestamp: number } | undefined} earlier
 */
export function supersedes(record, earlier) {
  return !earlier || record.partition === earlier.partition || (record.timestamp - earlier.timestamp || record.partition - earlier.partition) > 0;
}
