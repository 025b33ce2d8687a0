// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Splits a file into rows: those of a table, JSON values, or plain lines. The package io.tailrace.client.cli.file does the same for `tailrace produce
// --import`, and both must pass the cases in its cases.json.

import { tableRows } from './table.js';

/**
 * @typedef {object} Row
 * @property {number} line where it begins, as an editor counts
 * @property {string[]} names its columns or fields
 * @property {(string | null)[]} cells the text of each cell, or the JSON of each field
 * @property {string | null} text the whole row; null in a table
 *
 * @typedef {object} Layout
 * @property {string} [format] csv, json or lines; detected if absent
 * @property {number} [headerLine] the line with the names of a table's columns, or 0 for none; detected if absent
 */

/** The format, separator and header are detected from this many characters. */
const HEAD_CHARS = 64 * 1024;
const MAX_ROW_CHARS = 64 * 1024 * 1024;

/** The tokens of valid JSON. */
const TOKENS = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s"{}[\],:]+/g;

/**
 * @param {File} file
 * @param {Layout} layout
 * @param {Set<string>} notes receives what was assumed about the file
 * @returns {AsyncGenerator<Row>}
 */
export async function* rowsOf(file, layout, notes) {
  let head = '';
  for await (const part of texts(file)) {
    head = (head + part).slice(0, HEAD_CHARS);
    if (head.length === HEAD_CHARS) break;
  }
  const format = layout.format ?? (layout.headerLine === undefined ? formatOf(file.name, head) : 'csv');
  if (format === 'csv') yield* tableRows(texts(file), head, head.length === HEAD_CHARS, layout.headerLine, notes);
  else if (format === 'json') yield* jsonRows(texts(file), !/\.(jsonl|ndjson)$/i.test(file.name) || isOneList(head));
  else yield* lineRows(texts(file));
}

/** Returns true for a single list of objects, which some programs save as JSON lines. @param {string} head */
function isOneList(head) {
  return /^[ \t\r\n]*\[[ \t\r\n]*\{/.test(head) && !/\][ \t]*[\r\n][ \t\r\n]*[[{]/.test(head);
}

/** @param {string} name @param {string} head */
function formatOf(name, head) {
  if (/\.(csv|tsv)$/i.test(name)) return 'csv';
  if (/\.(jsonl?|ndjson)$/i.test(name)) return 'json';
  if (/\.log$/i.test(name)) return 'lines';
  if (/^[ \t\r\n]*(\[[ \t\r\n]*)?\{[ \t\r\n]*"/.test(head)) return 'json';
  // Prose has commas too, so only tabs or a header with "key" or "value" make a table.
  const lines = head.split(/[\r\n]+/, 10);
  const isTable = /^"?sep=/i.test(head) || lines.filter((it) => /^[^\t]+\t/.test(it)).length > 1 || lines.some((it) => /[,;|\t]/.test(it) && /(^|[,;|\t]) *"?(key|value)"? *($|[,;|\t])/i.test(it));
  return isTable ? 'csv' : 'lines';
}

/** Decodes UTF-8, or UTF-16 as spreadsheets save it. @param {File} file @returns {AsyncGenerator<string>} */
async function* texts(file) {
  const [a, b, c, d] = new Uint8Array(await file.slice(0, 4).arrayBuffer());
  if ((a === 0x50 && b === 0x4b && c === 3 && d === 4) || (a === 0xd0 && b === 0xcf && c === 0x11) || (a === 0x1f && b === 0x8b)) throw new Error('the file is a workbook or an archive; save it as CSV, or unpack it');
  const isLittle = (a === 0xff && b === 0xfe) || (a > 0 && b === 0 && c > 0 && d === 0);
  const isBig = (a === 0xfe && b === 0xff) || (a === 0 && b > 0 && c === 0 && d > 0);
  const decoder = new TextDecoder(isLittle ? 'utf-16le' : isBig ? 'utf-16be' : 'utf-8', { fatal: true });
  const reader = file.stream().getReader();
  for (let done = false; !done;) {
    const next = await reader.read();
    done = next.done;
    let text;
    try {
      text = decoder.decode(next.value, { stream: !done });
    } catch {
      text = '\0';
    }
    if (text.includes('\0')) throw new Error('the file is not text in UTF-8 or UTF-16; save it as UTF-8');
    yield text;
  }
}

/** @param {AsyncIterable<string>} parts @returns {AsyncGenerator<Row>} */
async function* lineRows(parts) {
  let line = 0;
  let rest = '';
  /** @param {string[]} found */
  const rows = (found) => found.map((text) => ({ line: ++line, names: [], cells: [], text })).filter(({ text }) => /[^ \t]/.test(text));
  for await (const part of parts) {
    const found = (rest + part).split(/\r\n|\r(?!$)|\n/); // a final CR may be half of a CRLF
    rest = found.pop() ?? '';
    yield* rows(found);
    if (rest.length > MAX_ROW_CHARS) throw new Error(`line ${line + 1} is too long`);
  }
  yield* rows([rest.replace(/\r$/, '')]);
}

/**
 * Reads values that each end a line, or the items of lists.
 *
 * @param {AsyncIterable<string>} parts
 * @param {boolean} opensLists whether each item of an outermost list is a row, rather than the list
 * @returns {AsyncGenerator<Row>}
 */
async function* jsonRows(parts, opensLists) {
  let line = 1;
  let start = 1;
  let listLine = 0;
  let text = '';
  let depth = 0;
  let inString = false;
  let escaped = false;
  let before = '';
  for await (const part of parts) {
    for (const c of part) {
      const endsLine = c === '\n' || c === '\r';
      const ends = inString ? endsLine : depth <= 0 && (listLine > 0 ? c === ',' || c === ']' : endsLine);
      if (ends) {
        if (text) yield jsonRow(text, start);
        text = '';
        if (c === ']') listLine = 0;
      } else if (!text && c === '[' && opensLists && listLine === 0) listLine = line;
      else if (text || !' \t\r\n\ufeff'.includes(c)) {
        if (!text) start = line;
        text += c;
        if (c === '"' && !escaped) inString = !inString;
        else if (!inString) depth += c === '{' || c === '[' ? 1 : c === '}' || c === ']' ? -1 : 0;
        escaped = inString && !escaped && c === '\\';
      }
      if (c === '\r' || (c === '\n' && before !== '\r')) line++;
      before = c;
    }
    if (text.length > MAX_ROW_CHARS) throw new Error(`line ${start} is too long`);
  }
  if (text) yield jsonRow(text, start);
  if (listLine > 0) throw new Error(`line ${listLine} opens a list that is not closed`);
}

/** @param {string} written @param {number} line @returns {Row} */
function jsonRow(written, line) {
  try {
    JSON.parse(written);
  } catch (wrong) {
    // The position would count from the start of the value, not of the file.
    throw new Error(`line ${line} begins a value that is not JSON: ${/** @type {Error} */ (wrong).message.replace(/( in JSON)? at position.*/, '')}`);
  }
  // Without its layout, a value is the same however the file was indented.
  const text = (written.match(TOKENS) ?? []).join('');
  const fields = text.startsWith('{') ? entries(text) : [];
  return { line, names: fields.map(([name]) => name), cells: fields.map(([, json]) => json), text };
}

/** Splits a valid JSON array into the texts of its items, or an object into names and values in turn. JSON.parse would round large numbers. @param {string} json */
export function children(json) {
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

/** Returns the name and the JSON text of each field of a valid JSON object. @param {string} json @returns {[string, string][]} */
export function entries(json) {
  return children(json).flatMap((text, i, all) => (i % 2 ? [[JSON.parse(all[i - 1]), text]] : []));
}
