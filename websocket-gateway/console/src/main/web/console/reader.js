// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Turns the rows of a file into records, and checks them against the settings of a topic. See rows.js for its counterpart in Java.

import { children, entries, rowsOf } from './rows.js';

/** @import { Layout, Row } from './rows.js' */

/**
 * @typedef {string | Uint8Array | null} Bytes
 * @typedef {{ key?: string, value?: string, time?: string }} Columns the column for each part: empty for none, and absent to go by the names
 * @typedef {{ line: number, key: Bytes, value: Bytes, headers: [string, Bytes][], timestamp: number | null }} FileRecord
 */

const BASE64 = 'base64:';
const CONTENT = ['key', 'value', 'headers'];
const TIME = ['timestamp', 'time'];

/** The other fields that the console and `consume --json` save. */
const PLACE = ['topic', 'partition', 'offset', 'decoded', 'keypayload', 'payload'];

const MAX_DROPPED_NAMES = 20;

/** An upper bound for the bytes that a batch adds to its only record, and to each header. */
const RECORD_OVERHEAD = 82;
const HEADER_OVERHEAD = 10;

const DATE = /^(?:(\d{4})[-/](\d\d?)[-/](\d\d?)|(\d\d?)\.(\d\d?)\.(\d{4}))(?:[T ]+(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d+))?)? *(Z|UTC|([+-])(\d\d):?(\d\d)?)?)?$/i;
const utf8 = new TextEncoder();

/** Reads the records of one file. */
export class RecordReader {
  /** What was assumed about the file, or left out. @type {Set<string>} */
  notes = new Set();
  /** The columns of the first row. @type {string[]} */
  names = [];
  /** The columns that the first row has for each part, unless the user chooses others. @type {Required<Columns>} */
  usual = { key: '', value: '', time: '' };
  #file;
  #options;

  /** @param {File} file @param {Layout & Columns} options */
  constructor(file, options = {}) {
    this.#file = file;
    this.#options = options;
  }

  /** Fails with the line that it cannot read. @returns {AsyncGenerator<FileRecord>} */
  async *[Symbol.asyncIterator]() {
    const irregular = this.#options.value === undefined ? await this.#firstIrregular() : undefined;
    /** @type {Set<string>} */
    const dropped = new Set();
    let isFirst = true;
    for await (const row of rowsOf(this.#file, this.#options, this.notes)) {
      const own = usualColumns(row.names);
      const usual = irregular ? { key: own.key, value: '', time: '', headers: '' } : own;
      if (isFirst) Object.assign(this, { names: row.names, usual });
      const { key = usual.key, value = usual.value, time = usual.time } = this.#options;
      const headers = value && value.toLowerCase() === usual.value ? usual.headers : '';
      if (value && !usual.value) collectDropped(row, [key, value, time], dropped);
      if (irregular && indexOf(row.names, 'value') >= 0) {
        const cause = indexOf(irregular.names, 'value') < 0 ? 'no "value"' : 'columns beside "value" that would be lost';
        this.notes.add(`The whole row is the value, because line ${irregular.line} has ${cause}. To change that, set the value column.`);
      }
      isFirst = false;
      yield {
        line: row.line,
        key: key ? content(row, key) : null,
        value: value ? content(row, value) : row.text ?? `{${row.names.map((name, i) => `${JSON.stringify(name)}:${JSON.stringify(row.cells[i] ?? null)}`).join(',')}}`,
        headers: headers ? headersOf(row.cells[indexOf(row.names, headers)] || 'null', row.line) : [],
        timestamp: time ? timeOf(row, time, this.notes) : null,
      };
    }
    if (isFirst) throw new Error('the file has no records');
    if (dropped.size > 0) this.notes.add(`These columns are not written: ${[...dropped].join(', ')}.`);
  }

  /** Returns the first row that is more or less than a record. If there is one, the value of each record is its whole row. */
  async #firstIrregular() {
    for await (const row of rowsOf(this.#file, this.#options, this.notes)) {
      if (!usualColumns(row.names).value) return row;
      if (row.text === null) break; // all rows of a table have the same names
    }
    return undefined;
  }
}

/** @param {Row} row @param {string[]} chosen @param {Set<string>} dropped */
function collectDropped(row, chosen, dropped) {
  const written = chosen.filter(Boolean).map((it) => indexOf(row.names, it));
  row.names.forEach((name, i) => {
    if (!written.includes(i) && !dropped.has(name)) dropped.add(dropped.size < MAX_DROPPED_NAMES ? name : 'and more');
  });
}

/** Returns the columns that names suggest. "value" counts only if that drops nothing of the user's; otherwise the whole row is the value. @param {string[]} written */
function usualColumns(written) {
  const names = written.map((it) => it.toLowerCase());
  const has = (/** @type {string} */ name) => (names.includes(name) ? name : '');
  const isSaved = has('partition') && has('offset');
  const time = (has('key') && !isSaved && TIME.find(has)) || '';
  const known = isSaved ? [...CONTENT, ...TIME, ...PLACE] : time ? [...CONTENT, time] : CONTENT;
  const isRecord = has('value') && names.every((name, i) => known.includes(name) && names.indexOf(name) === i);
  return isRecord ? { key: has('key'), value: 'value', time, headers: has('headers') } : { key: has('key'), value: '', time: '', headers: '' };
}

/** Finds a column by its exact name, or else in any case. @param {string[]} names @param {string} name */
export function indexOf(names, name) {
  return names.includes(name) ? names.indexOf(name) : names.findIndex((it) => it.toLowerCase() === name.toLowerCase());
}

/** A missing cell is an error, because a null value would delete its key. @param {Row} row @param {string} name */
function cell(row, name) {
  const it = row.cells[indexOf(row.names, name)];
  if (it === undefined) throw new Error(`line ${row.line} has no column "${name}"; it has ${row.names.slice(0, Math.min(20, row.cells.length)).join(', ') || 'none'}`);
  return it;
}

/** @param {Row} row @param {string} name @returns {Bytes} */
function content(row, name) {
  const it = cell(row, name);
  if (it === null) return null;
  return row.text !== null ? bytes(it, row.line) : it.startsWith(BASE64) ? decoded(it.slice(BASE64.length), row.line) : it;
}

/** Returns a string, bytes or null. Any other JSON value stands for its own JSON text. @param {string} json @param {number} line @returns {Bytes} */
function bytes(json, line) {
  if (json === 'null' || json.startsWith('"')) return JSON.parse(json);
  const fields = json.startsWith('{') ? entries(json) : [];
  const [form, inner] = fields.length === 1 ? fields[0] : ['', ''];
  if (form === 'base64' && inner.startsWith('"')) return decoded(JSON.parse(inner), line);
  return form === 'json' ? inner : json;
}

/** @param {string} text @param {number} line */
function decoded(text, line) {
  try {
    return Uint8Array.from(atob(text), (character) => character.charCodeAt(0));
  } catch {
    throw new Error(`line ${line} has invalid Base64`);
  }
}

/** Reads an object, or a list of pairs, in which names can repeat. @param {string} json @param {number} line @returns {[string, Bytes][]} */
function headersOf(json, line) {
  let it;
  try {
    it = JSON.parse(json);
  } catch {
    it = false;
  }
  if (it === null) return [];
  const isValid = Array.isArray(it) ? it.every((pair) => Array.isArray(pair) && pair.length === 2 && typeof pair[0] === 'string') : typeof it === 'object';
  if (!isValid) throw new Error(`line ${line} has headers that are neither an object nor pairs such as [["name","value"]]`);
  const pairs = Array.isArray(it) ? children(json).map((pair, i) => [it[i][0], children(pair)[1]]) : entries(json);
  return pairs.map(([name, text]) => [name, bytes(text, line)]);
}

/** Returns milliseconds since 1970, or null for an empty cell. @param {Row} row @param {string} name @param {Set<string>} notes */
function timeOf(row, name, notes) {
  const it = cell(row, name) ?? '';
  const text = (row.text === null ? it : it === 'null' || it.startsWith('"') ? JSON.parse(it) ?? '' : it).trim();
  if (text === '') return null;
  const [, whole, fraction = ''] = /^(\d{9,10}|\d{12,13})(?:\.(\d+))?$/.exec(text) ?? [];
  if (whole) return Number(whole.length > 10 ? whole : whole + fraction.padEnd(3, '0').slice(0, 3));
  const found = DATE.exec(text) ?? [];
  const [year, month, day] = (found[1] ? [found[1], found[2], found[3]] : [found[6], found[5], found[4]]).map(Number);
  const [hour, minute, second, zoneHours, zoneMinutes] = [7, 8, 9, 13, 14].map((i) => Number(found[i] ?? 0));
  const date = new Date(Date.UTC(year, month - 1, day));
  const offset = (found[12] === '-' ? -1 : 1) * (zoneHours * 60 + zoneMinutes);
  const ms = date.getTime() + ((hour * 60 + minute - offset) * 60 + second) * 1000 + Number((found[10] ?? '').padEnd(3, '0').slice(0, 3));
  if (!(year >= 1970 && ms >= 0 && date.getUTCMonth() === month - 1 && hour < 24 && minute < 60 && second < 60 && zoneHours <= 18 && zoneMinutes < 60)) {
    throw new Error(`line ${row.line} has the time "${text.slice(0, 40)}"; write it like 2026-12-20T18:00:00Z, or as seconds or milliseconds since 1970`);
  }
  if (!found[11]) notes.add('Times without a zone are read as UTC.');
  return ms;
}

/**
 * Throws if the topic would reject the record.
 *
 * @param {FileRecord} record
 * @param {Record<string, string | undefined>} settings those of the topic; what is absent is not checked
 * @param {number} now
 * @param {Set<string>} notes
 */
export function checkRecord({ line, key, value, headers, timestamp }, settings, now, notes) {
  const policy = settings['cleanup.policy'] ?? '';
  const limit = (/** @type {string} */ name) => Number(settings[name] ?? Infinity);
  if (key === null && policy.includes('compact')) throw new Error(`line ${line} has no key, which a compacted topic needs`);
  const size = [key, value, ...headers.flat()].reduce((sum, it) => sum + (typeof it === 'string' ? utf8.encode(it) : it ?? []).length, RECORD_OVERHEAD + HEADER_OVERHEAD * headers.length);
  if (size > limit('max.message.bytes')) throw new Error(`line ${line} needs ${size} bytes, more than the topic's max.message.bytes`);
  if (timestamp === null) return;
  if (settings['message.timestamp.type'] === 'LogAppendTime') {
    notes.add('The topic replaces the times with the time of writing (LogAppendTime).');
    return;
  }
  const bound = `message.timestamp.${timestamp > now ? 'after' : 'before'}.max.ms`;
  if (Math.abs(timestamp - now) > limit(bound)) throw new Error(`line ${line} has a time beyond the topic's ${bound}`);
  if (policy.includes('delete') && limit('retention.ms') >= 0 && now - timestamp > limit('retention.ms')) notes.add("Some times are older than the topic's retention.ms, so those records may be deleted soon.");
}
