// SPDX-License-Identifier: Apache-2.0
// CSV for spreadsheets (RFC 4180), with two conventions. An apostrophe keeps text from being evaluated as a formula. Null is an empty field, while an
// empty text is a pair of quotes.

/** One cell, or a list of them as a line. */
export function csvLine(cells) {
  return `${cells.map(cell).join(',')}\r\n`;
}

function cell(it) {
  if (it === null || it === undefined) return '';
  if (typeof it === 'number') return String(it);
  const text = /^'*[=+\-@\t\r]/.test(it) ? `'${it}` : it;
  return text === '' || /[",;\r\n]|^\s|\s$/.test(text) ? `"${text.replace(/"/g, '""')}"` : text;
}

/** The other way; null for a cell that is empty and has no quotes. */
function plain(text, quoted) {
  if (text === '' && !quoted) return null;
  return /^'+[=+\-@\t\r]/.test(text) ? text.slice(1) : text;
}

/**
 * The lines of a text that comes in parts, as lists of cells. Commas, semicolons or tabs stand between them: whichever the first line has most of.
 *
 * @param parts an async iterable of strings
 */
export async function* csvRows(parts) {
  let separator;
  let row = [];
  let text = '';
  let quoted = false;
  let inside = false;
  let before = '';
  const end = () => {
    row.push(plain(text, quoted));
    text = '';
    quoted = false;
  };
  for await (const part of parts) {
    separator ??= separatorOf(part);
    for (const character of part) {
      if (inside) {
        if (character === '"') inside = false;
        else text += character;
      } else if (character === '"' && (text === '' || before === '"')) {
        if (quoted && before === '"') text += '"'; // two of them mean one
        inside = quoted = true;
      } else if (character === separator) end();
      else if (character === '\n' || character === '\r') {
        end();
        if (row.length > 1 || row[0] !== null) yield row;
        row = [];
      } else text += character;
      before = character;
    }
  }
  if (inside) throw new Error('a quote is opened and not closed');
  if (text !== '' || quoted || row.length > 0) {
    end();
    yield row;
  }
}

function separatorOf(text) {
  const line = text.slice(0, text.search(/[\r\n]|$/));
  return [',', ';', '\t'].sort((a, b) => line.split(b).length - line.split(a).length)[0];
}
