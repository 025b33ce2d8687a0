// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Splits a file into rows: those of a table, JSON values, or plain lines. The package io.tailrace.cli.file does the same for `tailrace produce
// --import`, and both must pass the cases in its cases.json.

import { encodingOf, texts } from './encodings.js';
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
 * @property {string} [encoding] a name that TextDecoder knows; detected if absent
 * @property {string} [separator] the one character between a table's cells; detected if absent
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
  const encoding = await encodingOf(file, layout.encoding, notes);
  let head = '';
  for await (const part of texts(file, encoding)) {
    head = (head + part).slice(0, HEAD_CHARS);
    if (head.length === HEAD_CHARS) break;
  }
  const format = layout.format ?? (layout.headerLine === undefined && layout.separator === undefined ? formatOf(file.name, head, notes) : 'csv');
  if (format === 'csv') yield* tableRows(texts(file, encoding), head, head.length === HEAD_CHARS, layout, notes);
  else if (format === 'json') yield* jsonRows(texts(file, encoding), !/\.(jsonl|ndjson)$/i.test(file.name) || isOneList(head));
  else yield* lineRows(texts(file, encoding));
}

/** Returns true for a single list of objects, which some programs save as JSON lines. @param {string} head */
function isOneList(head) {
  return /^[ \t\r\n]*\[[ \t\r\n]*\{/.test(head) && !/\][ \t]*[\r\n][ \t\r\n]*[[{]/.test(head);
}

/** @param {string} name @param {string} head @param {Set<string>} notes */
function formatOf(name, head, notes) {
  if (/\.(csv|tsv)$/i.test(name)) return 'csv';
  if (/\.(jsonl?|ndjson)$/i.test(name)) return 'json';
  if (/\.log$/i.test(name)) return 'lines';
  if (/^[ \t\r\n]*(\[[ \t\r\n]*)?\{[ \t\r\n]*"/.test(head)) return 'json';
  // Prose has commas too, so only tabs or a header with "key" or "value" make a table.
  const lines = head.split(/[\r\n]+/, 10);
  const isTable = /^"?sep=/i.test(head) || lines.filter((it) => /^[^\t]+\t/.test(it)).length > 1 || lines.some((it) => /[,;|\t]/.test(it) && /(^|[,;|\t]) *"?(key|value)"? *($|[,;|\t])/i.test(it));
  notes.add(`The file is read as ${isTable ? 'a table' : 'lines of text'}. To change that, set the format.`);
  return isTable ? 'csv' : 'lines';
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
    throw new Error(`line ${line} begins a value that is not JSON: ${explain(written, /** @type {Error} */ (wrong))}`);
  }
  // Without its layout, a value is the same however the file was indented.
  const text = (written.match(TOKENS) ?? []).join('');
  const fields = text.startsWith('{') ? entries(text) : [];
  return { line, names: fields.map(([name]) => name), cells: fields.map(([, json]) => json), text };
}

/** Names what other programs write although JSON lacks it. @param {string} written @param {Error} wrong */
function explain(written, wrong) {
  const [first] = /NaN|Infinity|[/#']/.exec(written.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?/g, '')) ?? [];
  if (first === "'") return 'JSON has no single quotes; use double quotes';
  if (first === '/' || first === '#') return 'JSON has no comments; remove them';
  if (first) return 'JSON has no NaN or Infinity; write null, or put the word in double quotes';
  // The position would count from the start of the value, not of the file.
  return wrong.message.replace(/( in JSON)? at position.*/, '');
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
