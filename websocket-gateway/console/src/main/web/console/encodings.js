// SPDX-License-Identifier: Apache-2.0
// @ts-check
// Detects the encoding of a file, and decodes it.

/** Western words have fewer bytes above 127 in a row. */
const FOREIGN_RUN = 4;

/** The bytes that Windows-1252 lacks. */
const UNASSIGNED = [0x81, 0x8d, 0x8f, 0x90, 0x9d];

/**
 * A byte order mark wins over the user's choice.
 *
 * @param {File} file
 * @param {string | undefined} chosen
 * @param {Set<string>} notes receives what was assumed
 */
export async function encodingOf(file, chosen, notes) {
  const [a, b, c, d] = new Uint8Array(await file.slice(0, 4).arrayBuffer());
  if ((a === 0x50 && b === 0x4b && c === 3 && d === 4) || (a === 0xd0 && b === 0xcf && c === 0x11) || (a === 0x1f && b === 0x8b)) throw new Error('the file is a workbook or an archive; save it as CSV, or unpack it');
  if (a === 0xef && b === 0xbb && c === 0xbf) return 'utf-8';
  if (a === 0xff && b === 0xfe) return 'utf-16le';
  if (a === 0xfe && b === 0xff) return 'utf-16be';
  if (chosen) return chosen;
  // Without a byte order mark, UTF-16 has a zero in every second byte of ASCII text.
  if (a > 0 && b === 0 && c > 0 && d === 0) return 'utf-16le';
  if (a === 0 && b > 0 && c === 0 && d > 0) return 'utf-16be';
  if (!(await mayBeWestern(file)) || await isUtf8(file)) return 'utf-8';
  notes.add('The file is not UTF-8, and is read as Windows-1252. To change that, set the encoding.');
  return 'windows-1252';
}

/** @param {File} file @param {string} encoding @returns {AsyncGenerator<string>} */
export async function* texts(file, encoding) {
  for await (const text of decode(file, encoding)) {
    if (text === null || text.includes('\0')) throw new Error(`the file is not text in ${encoding}; save it as UTF-8, or set the encoding to one such as windows-1252`);
    yield text;
  }
}

/** Yields null for a part with invalid bytes. @param {File} file @param {string} encoding @returns {AsyncGenerator<string | null>} */
async function* decode(file, encoding) {
  const decoder = new TextDecoder(encoding, { fatal: true });
  const reader = file.stream().getReader();
  for (let done = false; !done;) {
    const next = await reader.read();
    done = next.done;
    let text;
    try {
      text = decoder.decode(next.value, { stream: !done });
    } catch {
      text = null;
    }
    yield text;
  }
}

/**
 * Returns true if the file has bytes above 127, and they suit Windows-1252. Those of other alphabets do not, nor do UTF-8's accented letters and
 * punctuation, which a damaged or joined file has beside its invalid bytes.
 *
 * @param {File} file
 */
async function mayBeWestern(file) {
  const reader = file.stream().getReader();
  let isAscii = true;
  let run = 0;
  let before = 0;
  for (let next = await reader.read(); !next.done; next = await reader.read()) {
    for (const b of next.value) {
      run = b < 0x80 ? 0 : run + 1;
      if (run > 0 && (run === FOREIGN_RUN || UNASSIGNED.includes(b) || beginsUtf8(before, b))) return false;
      isAscii &&= run === 0;
      before = b;
    }
  }
  return !isAscii;
}

/** @param {number} first @param {number} second */
function beginsUtf8(first, second) {
  return (first >= 0xc2 && first <= 0xc5 && second < 0xc0) || (first === 0xe2 && second <= 0x82);
}

/** @param {File} file */
async function isUtf8(file) {
  for await (const text of decode(file, 'utf-8')) if (text === null) return false;
  return true;
}
