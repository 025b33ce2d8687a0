// SPDX-License-Identifier: Apache-2.0
// @ts-check
// CSV for spreadsheets (RFC 4180), with two conventions. An apostrophe keeps text from being evaluated as a formula. Null is an empty field, while an
// empty text is a pair of quotes.

/** @typedef {{ line: number, cells: (string | null)[] }} Cells */

const MAX_CELL_CHARS = 64 * 1024 * 1024;

/** Returns a row as a line. @param {(string | number | null | undefined)[]} cells */
export function csvLine(cells) {
  return `${cells.map(cell).join(',')}\r\n`;
}

/** @param {string | number | null | undefined} it */
function cell(it) {
  if (it === null || it === undefined) return '';
  if (typeof it === 'number') return String(it);
  const text = /^'*[=+\-@\t\r]/.test(it) ? `'${it}` : it;
  return text === '' || /[",;\r\n]|^\s|\s$/.test(text) ? `"${text.replace(/"/g, '""')}"` : text;
}

/** Splits text that comes in parts into rows of cells. Spaces around a cell count only inside its quotes. */
export class CsvParser {
  #separator;
  /** @type {(string | null)[]} */
  #cells = [];
  #text = '';
  /** @type {'plain' | 'open' | 'closed'} */
  #quotes = 'plain';
  #before = '';
  #line = 1;
  #start = 1;

  /** @param {string} separator */
  constructor(separator) {
    this.#separator = separator;
  }

  /** Yields the rows that end in this part. @param {string} part @returns {Generator<Cells>} */
  *read(part) {
    for (const c of part) {
      const before = this.#before;
      const endsLine = c === '\r' || (c === '\n' && before !== '\r');
      this.#before = c;
      if (endsLine) this.#line++;
      if (this.#quotes === 'open') {
        if (c === '"') this.#quotes = 'closed';
        else this.#text += c;
      } else if (c === this.#separator) this.#endCell();
      else if (endsLine) yield this.#endRow();
      else if (c === '"' && (this.#quotes === 'closed' ? before === '"' : this.#text === '')) {
        if (this.#quotes === 'closed') this.#text += c; // two of them mean one
        this.#quotes = 'open';
      } else if (this.#quotes === 'closed' ? !isSpace(c) : this.#text !== '' || !isSpace(c)) {
        if (this.#quotes === 'closed') throw new Error(`line ${this.#start} has text after a closing quote; write a quote inside quotes as ""`);
        this.#text += c;
      }
    }
    if (this.#text.length > MAX_CELL_CHARS) throw new Error(`line ${this.#start} is too long`);
  }

  /** Returns the last row, which has one empty cell if the text ends with a line break. */
  end() {
    if (this.#quotes === 'open') throw new Error(`line ${this.#start} opens a quote that is not closed`);
    return this.#endRow();
  }

  #endCell() {
    let length = this.#text.length;
    while (this.#quotes === 'plain' && length > 0 && isSpace(this.#text[length - 1])) length--;
    const text = this.#text.slice(/^'+[=+\-@\t\r]/.test(this.#text) ? 1 : 0, length);
    this.#cells.push(length === 0 && this.#quotes === 'plain' ? null : text);
    this.#text = '';
    this.#quotes = 'plain';
  }

  /** @returns {Cells} */
  #endRow() {
    this.#endCell();
    const row = { line: this.#start, cells: this.#cells };
    this.#cells = [];
    this.#start = this.#line;
    return row;
  }
}

/** LF is here for the second half of a CRLF, and the byte order mark for files that were joined. @param {string} c */
function isSpace(c) {
  return ' \t\n\u00a0\ufeff'.includes(c);
}
