// SPDX-License-Identifier: Apache-2.0
// Writes records as JSON lines or CSV, from which reader.js gets every byte back.

import { base64 } from './bytes.js';
import { csvLine } from './csv.js';

const FIELDS = ['partition', 'offset', 'timestamp', 'key', 'value', 'headers'];
const BASE64 = 'base64:';
const utf8 = new TextEncoder();

/** A record as a line of JSON, as the gateway's protocol has it. */
export function jsonLine(record) {
  const { partition, offset, timestamp } = record;
  return `${JSON.stringify({ partition, offset, timestamp, key: protocol(record.key), value: protocol(record.value), headers: record.headers.map(([name, it]) => [name, protocol(it)]) })}\n`;
}

function protocol(it) {
  return it instanceof Uint8Array ? { base64: base64(it) } : it;
}

/** @param fields more columns: [name, (record) => text] each */
export function csvHead(fields) {
  return csvLine([...FIELDS, ...fields.map(([name]) => name)]);
}

export function csvRecord(record, fields) {
  const headers = record.headers.length > 0 ? JSON.stringify(record.headers.map(([name, it]) => [name, protocol(it)])) : null;
  const at = new Date(record.timestamp); // a producer may send any number
  return csvLine([record.partition, record.offset, isNaN(at) ? record.timestamp : at.toISOString(), text(record.key), text(record.value), headers, ...fields.map(([, of]) => of(record) ?? null)]);
}

/** Bytes have a mark; texts that begin with it are written as bytes too. */
function text(it) {
  return it instanceof Uint8Array || it?.startsWith(BASE64) ? BASE64 + base64(it instanceof Uint8Array ? it : utf8.encode(it)) : it;
}
