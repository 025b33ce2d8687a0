// SPDX-License-Identifier: Apache-2.0
// Resume tokens, whose format ResumeToken.java describes.

import { fromBase64Url, toBase64Url } from './base64.js';

const TOKEN_VERSION = 1;

/** A token is the version and the topic, then the place in each partition. */
const HEAD_BYTES = 17;
const MARK_BYTES = 24;
const OFFSET_AT = 8;
const TIMESTAMP_AT = 16;

/** Returns the positions in a resume token. @param {string} token */
export function places(token) {
  const bytes = fromBase64Url(token);
  const view = new DataView(bytes.buffer);
  const found = [];
  for (let at = HEAD_BYTES; at < bytes.length; at += MARK_BYTES) found.push({ partition: view.getInt32(at), offset: Number(view.getBigInt64(at + OFFSET_AT)), at });
  return found;
}

/**
 * Returns a token with the position of one partition.
 *
 * @param {string} token
 * @param {number} partition
 */
export function part(token, partition) {
  const bytes = fromBase64Url(token);
  const { at } = places(token).find((it) => it.partition === partition);
  return toBase64Url([...bytes.subarray(0, HEAD_BYTES), ...bytes.subarray(at, at + MARK_BYTES)]);
}

/** Merges tokens. If two name the same partition, the later one applies. @param {string[]} tokens */
export function joined(tokens) {
  const all = tokens.map(fromBase64Url);
  return toBase64Url([...all[0].subarray(0, HEAD_BYTES), ...all.flatMap((it) => [...it.subarray(HEAD_BYTES)])]);
}

/**
 * Moves the token of a frame back to the position after one of the frame's records. Returns undefined for an unknown format.
 *
 * @param {string} token
 * @param {{ offset: number, timestamp: number }} record
 */
export function tokenAfter(token, { offset, timestamp }) {
  const bytes = fromBase64Url(token);
  if (bytes[0] !== TOKEN_VERSION || bytes.length !== HEAD_BYTES + MARK_BYTES) return undefined;
  const view = new DataView(bytes.buffer);
  view.setBigInt64(HEAD_BYTES + OFFSET_AT, BigInt(offset + 1));
  view.setBigInt64(HEAD_BYTES + TIMESTAMP_AT, BigInt(timestamp));
  return toBase64Url(bytes);
}
