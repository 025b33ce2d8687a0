// SPDX-License-Identifier: Apache-2.0
// Writes and reads records as JSON lines or CSV. A round trip keeps every byte.

import { base64 } from './bytes.js';
import { csvLine, csvRows } from './csv.js';

const FIELDS = ['partition', 'offset', 'timestamp', 'key', 'value', 'headers'];
const BASE64 = 'base64:';
const CONTENT = ['key', 'value', 'headers'];

/** Where and when a record was stored, as this page and `consume --json` write it. */
const PLACE = ['topic', 'partition', 'offset', 'timestamp', 'time'];

/** The tokens of valid JSON. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g;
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
    const found = (rest + part).split(/[\r\n]/);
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
    else yield record(line, `line ${number}`);
  }
  if (!whole) return;
  const items = Array.isArray(parsed(whole, 'the file')) ? children(whole) : [whole.match(TOKENS).join('')];
  for (const [i, item] of items.entries()) yield record(item, `item ${i + 1}`);
}

/** Splits a valid JSON array into the texts of its items, or an object into names and values in turn. JSON.parse would round large numbers. */
function children(json) {
  const found = [];
  let child = '';
  let depth = 0;
  for (const [token] of json.matchAll(TOKENS)) {
    if (token === '}' || token === ']') depth--;
    if (depth > 1 || (depth === 1 && token !== ',' && token !== ':')) child += token;
    else if (child) {
      found.push(child);
      child = '';
    }
    if (token === '{' || token === '[') depth++;
  }
  return found;
}

/** Returns [name, JSON text] for each field of a valid JSON object. */
function entries(json) {
  return children(json).flatMap((text, i, all) => (i % 2 ? [[JSON.parse(all[i - 1]), text]] : []));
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

/** Returns true if these fields describe a record, so that storing only key, value and headers drops nothing of the user's. */
function describesRecord(names) {
  const known = names.includes('partition') && names.includes('offset') ? [...CONTENT, ...PLACE] : CONTENT;
  return names.includes('value') && names.every((name) => known.includes(name));
}

function record(json, where) {
  const it = parsed(json, where);
  if (!it || typeof it !== 'object' || !describesRecord(Object.keys(it))) return { value: json };
  const fields = Object.fromEntries(entries(json));
  return { key: bytes(fields.key, where), value: bytes(fields.value, where), headers: headers(fields.headers, where) };
}

/** Reads an object, or a list of pairs, in which names can repeat. */
function headers(json, where) {
  const it = parsed(json ?? 'null', `"headers" of ${where}`);
  if (it === null) return [];
  const isPair = (pair) => Array.isArray(pair) && pair.length === 2 && typeof pair[0] === 'string';
  if (Array.isArray(it) ? !it.every(isPair) : typeof it !== 'object') throw new Error(`"headers" of ${where} must be an object, or pairs such as [["name","value"]]`);
  const pairs = Array.isArray(it) ? children(json).map((pair, i) => [it[i][0], children(pair)[1]]) : entries(json);
  return pairs.map(([name, text]) => [name, bytes(text, where)]);
}

/** Returns a string, bytes or null. Any other JSON value stands for its own JSON text. */
function bytes(json, where) {
  const it = JSON.parse(json ?? 'null');
  if (it === null || typeof it === 'string') return it;
  const form = Object.keys(it).length === 1 && Object.keys(it)[0];
  if (form === 'base64' && typeof it.base64 === 'string') return decoded(it.base64, where);
  return form === 'json' ? children(json)[1] : json;
}

function decoded(text, where) {
  try {
    return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  } catch {
    throw new Error(`${where} has invalid Base64`);
  }
}

async function* fromCsv(parts) {
  let names = null;
  let holdsRecords;
  let number = 0;
  for await (const cells of csvRows(parts)) {
    const where = `row ${++number}`;
    if (cells.every((it) => it === null)) continue; // spreadsheets save formatted empty rows
    if (!names) {
      names = cells.map((one, i) => one ?? `column ${i + 1}`);
      // The further columns of a saved file repeat fields of the value.
      const isSaved = FIELDS.every((name, i) => names[i] === name);
      const seen = new Set();
      const repeated = names.find((name) => seen.has(name) || !seen.add(name));
      if (!isSaved && repeated !== undefined) throw new Error(`two columns are named "${repeated}"; rename one`);
      holdsRecords = isSaved || describesRecord(names);
      continue;
    }
    if (cells.length > names.length) throw new Error(`${where} has ${cells.length} cells, and the first row names ${names.length}`);
    const cell = (name) => cells[names.indexOf(name)];
    yield holdsRecords
      ? { key: unmarked(cell('key'), where), value: unmarked(cell('value'), where), headers: headers(cell('headers') || null, where) }
      : { value: JSON.stringify(Object.fromEntries(names.map((name, i) => [name, cells[i] ?? null]))) };
  }
}

function unmarked(it, where) {
  return it?.startsWith(BASE64) ? decoded(it.slice(BASE64.length), where) : it ?? null;
}
