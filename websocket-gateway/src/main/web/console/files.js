// SPDX-License-Identifier: Apache-2.0
// Writes and reads records as JSON lines or CSV. A round trip keeps every byte.

import { base64 } from './bytes.js';
import { csvLine, csvRows } from './csv.js';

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

/**
 * The records of a file, as {@link jsonLine} and {@link csvRecord} write them. Lines of other JSON, and rows of other CSV, are values as they are.
 *
 * @param file a Blob with a name
 * @returns an async iterator of { key, value, headers }; fails with the line that it cannot read
 */
export async function* recordsOf(file) {
  const parts = texts(file);
  if (/\.(csv|tsv)$/i.test(file.name)) yield* fromCsv(parts);
  else if (/\.(jsonl?|ndjson)$/i.test(file.name)) yield* fromJson(parts, file.name.toLowerCase().endsWith('.json'));
  else for await (const line of lines(parts)) yield { value: line };
}

/** Reads a file as text, in the encoding of its byte order mark, as spreadsheets also save UTF-16. */
async function* texts(file) {
  const [a, b] = new Uint8Array(await file.slice(0, 2).arrayBuffer());
  const encoding = a === 0xff && b === 0xfe ? 'utf-16le' : a === 0xfe && b === 0xff ? 'utf-16be' : 'utf-8';
  const reader = file.stream().pipeThrough(new TextDecoderStream(encoding, { fatal: true })).getReader();
  try {
    for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value;
  } catch {
    throw new Error(`the file is not ${encoding.toUpperCase()}; save it as UTF-8`);
  }
}

async function* lines(parts) {
  let rest = '';
  for await (const part of parts) {
    const found = (rest + part).split(/\r?\n/);
    rest = found.pop();
    yield* found.filter((line) => line.trim() !== '');
  }
  if (rest.trim() !== '') yield rest;
}

/** @param document whether the file may be one value over many lines, or a list of them, as other programs save it */
async function* fromJson(parts, document) {
  let number = 0;
  let whole = '';
  for await (const line of lines(parts)) {
    number++;
    if (whole || (number === 1 && document && !isWhole(line))) whole += `${line}\n`;
    else yield record(parsed(line, `line ${number}`), line);
  }
  if (!whole) return;
  const value = parsed(whole, 'the file');
  for (const one of Array.isArray(value) ? value : [value]) yield record(one, JSON.stringify(one));
}

function isWhole(line) {
  try {
    return !Array.isArray(JSON.parse(line));
  } catch {
    return false;
  }
}

function parsed(line, where) {
  try {
    return JSON.parse(line);
  } catch (wrong) {
    throw new Error(`${where} is no JSON: ${wrong.message}`);
  }
}

function record(it, line) {
  const isOurs = it && typeof it === 'object' && !Array.isArray(it) && 'value' in it && Object.keys(it).every((name) => FIELDS.includes(name));
  if (!isOurs) return { value: line };
  return { key: bytes(it.key), value: bytes(it.value), headers: headers(it.headers) };
}

function headers(list) {
  return (list ?? []).map(([name, it]) => [name, bytes(it)]);
}

/** Returns a string, bytes or null. Any other JSON value stands for its own JSON text. */
function bytes(it) {
  if (it === null || it === undefined || typeof it === 'string') return it ?? null;
  const [[form, inner] = [], ...more] = Object.entries(it);
  if (more.length === 0 && form === 'base64' && typeof inner === 'string') return decoded(inner);
  return JSON.stringify(more.length === 0 && form === 'json' ? inner : it);
}

function decoded(text) {
  return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
}

async function* fromCsv(parts) {
  let names = null;
  let number = 0;
  for await (const cells of csvRows(parts)) {
    number++;
    if (!names) {
      names = cells.map((one, i) => one ?? `column ${i + 1}`);
      continue;
    }
    if (cells.length > names.length) throw new Error(`row ${number} has ${cells.length} cells, and the first row names ${names.length}`);
    const row = Object.fromEntries(names.map((name, i) => [name, cells[i] ?? null]));
    yield names.includes('value') ? { key: unmarked(row.key), value: unmarked(row.value), headers: headers(row.headers && parsed(row.headers, `"headers" of row ${number}`)) } : { value: JSON.stringify(row) };
  }
}

function unmarked(it) {
  return it?.startsWith(BASE64) ? decoded(it.slice(BASE64.length)) : it ?? null;
}
