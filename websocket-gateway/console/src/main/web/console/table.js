// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Finds the separator and the header of a table, and checks its rows against the header.

import { CsvParser } from './csv.js';

/** @import { Cells } from './csv.js' */

const SEPARATORS = [',', ';', '\t', '|'];
const SAMPLE_ROWS = 100;
const SHOWN_CHARS = 60;
const NUMBER = /^[-+]?\d[\d.,:/TZ +-]*$/;

/** The first columns of a file that the console has saved. Further ones repeat fields of the value. */
const SAVED = ['partition', 'offset', 'timestamp', 'key', 'value', 'headers'];

/**
 * @param {AsyncIterable<string>} parts the whole text
 * @param {string} head its beginning
 * @param {boolean} isCut whether more may follow the head
 * @param {import('./rows.js').Layout} layout
 * @param {Set<string>} notes
 * @returns {AsyncGenerator<import('./rows.js').Row>}
 */
export async function* tableRows(parts, head, isCut, layout, notes) {
  const { headerLine } = layout;
  const declared = /^"?sep=([^\r\n])/i.exec(head)?.[1];
  const firstLine = Math.max(declared ? 2 : 1, headerLine ?? 0);
  const chosen = layout.separator ?? declared;
  const trials = (chosen ? [chosen] : SEPARATORS).map((it) => {
    const all = sample(head, isCut, it).filter((row) => row.line >= firstLine);
    const from = all.findIndex((row, i) => extent(row) > 0 && (headerLine !== undefined || !isTitle(row, all.slice(i + 1))));
    return { separator: it, all, rows: from < 0 ? [] : all.slice(from).filter((row) => extent(row) > 0) };
  });
  const { separator, all, rows } = trials.reduce((best, it) => (score(it.rows, headerLine) > score(best.rows, headerLine) ? it : best));
  const other = trials.find((it) => it.separator !== separator && widthOf(it.rows) > 1 && fitting(it.rows) >= fitting(rows));
  if (other) notes.add(`The separator is ${JSON.stringify(separator)}, but ${JSON.stringify(other.separator)} fits too. To change that, set the separator.`);
  if (headerLine === undefined && rows.length > 0) checkHeaderIsClear(all, rows);
  const parser = new CsvParser(separator);
  /** @type {ReturnType<typeof columnsOf> | undefined} */
  let columns;
  let hasTitle = false;
  /** @param {Iterable<Cells>} found */
  function* convert(found) {
    for (const row of found) {
      if (row.line < firstLine) continue;
      if (extent(row) === 0) {
        const isBlankLine = row.cells.length === 1 && row.cells[0] === null;
        if ((columns || headerLine === 0) && !isBlankLine) notes.add('Rows whose cells are all empty are skipped.');
      } else if (row.line < rows[0]?.line) {
        notes.add(`Line ${row.line} is skipped as a title.`);
        hasTitle = true;
      } else if (columns) yield columns.toRow(row);
      else {
        columns = columnsOf(row, rows, headerLine);
        if (headerLine === 0) yield columns.toRow(row);
        // Any row of text could be a record, unless it has the names "key" and "value".
        if (headerLine === undefined && (hasTitle || usualNames(row) < 2)) notes.add(headerNote(row.line, columns.names));
      }
    }
  }
  for await (const part of parts) yield* convert(parser.read(part));
  yield* convert([parser.end()]);
}

/** @param {number} line @param {string[]} names */
function headerNote(line, names) {
  const all = names.join(', ');
  return `Line ${line} is read as the header (${all.length > SHOWN_CHARS ? `${all.slice(0, SHOWN_CHARS)}...` : all}). If the file has none, set the header line to 0.`;
}

/** Returns the first rows, up to any that this separator cannot read. @param {string} head @param {boolean} isCut @param {string} separator */
function sample(head, isCut, separator) {
  const parser = new CsvParser(separator);
  const rows = [];
  try {
    for (const row of parser.read(head)) if (rows.push(row) === SAMPLE_ROWS) return rows;
    if (!isCut) rows.push(parser.end());
  } catch {
    // If this is the right separator, reading the whole file reports the error.
  }
  return rows;
}

/** Returns the number of cells up to the last one with text. @param {Cells} row */
function extent(row) {
  return row.cells.findLastIndex(Boolean) + 1;
}

/** Returns how many of the names "key" and "value" a row has. @param {Cells} row */
function usualNames(row) {
  return ['key', 'value'].filter((name) => row.cells.some((it) => it?.toLowerCase() === name)).length;
}

/**
 * A title is narrower than the table. With several cells, it must also be a comment or stand above an empty row. Above an empty row and the names
 * "key" and "value", it can have any width.
 *
 * @param {Cells} row
 * @param {Cells[]} below
 */
function isTitle(row, below) {
  const first = row.cells[0] ?? '';
  if (extent(row) === 1) return first.toLowerCase() !== 'value' && below.some((it) => extent(it) > 1);
  const next = below.find((it) => extent(it) > 0);
  if (next === undefined || (next === below[0] && !first.startsWith('#'))) return false;
  return extent(row) < extent(next) || (usualNames(next) === 2 && usualNames(row) < 2);
}

/** Throws if another line could be the header as well. @param {Cells[]} all the first rows of the file @param {Cells[]} rows those of the table */
function checkHeaderIsClear(all, rows) {
  const [header, ...data] = rows;
  const at = all.indexOf(header);
  const hasText = (/** @type {number} */ i) => i >= 0 && i < all.length && extent(all[i]) > 0;
  const named = rows.find((it) => usualNames(it) === 2);
  if (named && named !== header) throw ambiguous(header, named);
  if (usualNames(header) > 0 || (data.length > 0 && header.cells.some((_, i) => data.every((it) => NUMBER.test(it.cells[i] ?? ''))))) return;
  // The skipped lines may be the beginning of a single column, whose text has separators.
  const above = all[at - 1];
  if (hasText(at - 1) && above.cells.length === 1 && !above.cells[0]?.startsWith('#')) throw ambiguous(all.find((it) => extent(it) > 0) ?? above, header);
  // An empty row sets this one apart from a table that may have its own header.
  if (data.length > 1 && extent(header) > 1 && !hasText(at + 1) && hasText(all.indexOf(data[0]) + 1)) throw ambiguous(header, data[0]);
}

/** @param {Cells} first @param {Cells} second */
function ambiguous(first, second) {
  return new Error(`line ${first.line} may be the header or a title; set the header line to ${first.line} if it is the header, or to ${second.line} if the table begins there`);
}

/**
 * The best separator gives the most rows with the width of the header, and then the widest header. Below a chosen header of one cell, it splits the
 * fewest rows.
 *
 * @param {Cells[]} rows
 * @param {number | undefined} headerLine
 */
function score(rows, headerLine) {
  if (widthOf(rows) < 2) return headerLine ? fitting(rows) : 0;
  return fitting(rows) * 1000 + Math.min(extent(rows[0]), 999);
}

/** @param {Cells[]} rows */
function widthOf(rows) {
  return rows[0]?.cells.length ?? 0;
}

/** @param {Cells[]} rows */
function fitting(rows) {
  const width = widthOf(rows);
  return rows.filter((it) => it.cells.length >= width && extent(it) <= width).length;
}

/**
 * Checks the header, and returns its names, and a function that checks a row and names its cells.
 *
 * @param {Cells} header
 * @param {Cells[]} rows the first rows of the table
 * @param {number | undefined} headerLine
 */
function columnsOf(header, rows, headerLine) {
  const given = header.cells.map((it) => (headerLine === 0 ? null : it?.trim() || null));
  const number = given.find((it) => it && NUMBER.test(it));
  if (number && headerLine === undefined) throw new Error(`line ${header.line} does not look like a header, as it has "${number}"; set the header line to ${header.line} if it is one, or to 0 if there is none`);
  const isSaved = SAVED.every((name, i) => given[i]?.toLowerCase() === name);
  // Spreadsheets also save columns that are formatted but empty.
  const used = given.map((_, i) => i).filter((i) => (isSaved ? i < SAVED.length : headerLine === 0 || given[i] || rows.some((it) => it.cells[i])));
  // Only a first column, such as an index, commonly has no name. Other gaps suggest a title or merged cells.
  const gap = used.slice(1).find((i) => !given[i]);
  if (gap !== undefined && headerLine === undefined) throw new Error(`line ${header.line} has no name for column ${gap + 1}; name it, or set the header line`);
  const names = used.map((i) => given[i] ?? `column ${i + 1}`);
  const seen = new Set();
  const repeated = names.find((name) => seen.has(name) || !seen.add(name));
  if (repeated !== undefined) throw new Error(`two columns are named "${repeated}"; rename one`);
  const known = new Set(used);
  const width = (used.at(-1) ?? -1) + 1;
  /** @param {Cells} row */
  const toRow = ({ line, cells }) => {
    if (extent({ line, cells }) > given.length || cells.length < Math.min(2, width)) {
      throw new Error(`line ${line} has ${cells.length} ${cells.length === 1 ? 'cell' : 'cells'}, but line ${header.line} has ${given.length}; check its separators and quotes, or set the header line`);
    }
    const stray = isSaved ? -1 : cells.findIndex((it, i) => it && !known.has(i));
    if (stray >= 0) throw new Error(`line ${line} has text in column ${stray + 1}, which has no name`);
    if (headerLine !== 0 && width > 1 && used.every((i) => cells[i] === header.cells[i])) throw new Error(`line ${line} repeats the header; remove it`);
    return { line, names, cells: used.filter((i) => i < cells.length).map((i) => cells[i]), text: null };
  };
  return { names, toRow };
}
