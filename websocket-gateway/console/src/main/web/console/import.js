// SPDX-License-Identifier: Apache-2.0
// @ts-check
// The dialog that writes a file to a topic. It reads the file twice: to check and preview it, and then to write it.

import { api, gateway, name } from './api.js';
import { scrolls, toast } from './controls.js';
import { ask, field } from './dialogs.js';
import { h, put } from './dom.js';
import { count, plural, time } from './format.js';
import { mayOn } from './permissions.js';
import { checkRecord, indexOf, RecordReader } from './reader.js';
import { preview } from './values.js';

/** @import { FileRecord } from './reader.js' */

const PREVIEW_RECORDS = 5;
const AT_ONCE = 500;
const BYTES_AT_ONCE = 8 * 1024 * 1024;

/** The gateway's limit for one message, less some room for the other fields of a frame. */
const MAX_FRAME_BYTES = 2 * 1024 * 1024 - 1024;

const FORMATS = [['', 'detect'], ['csv', 'a table'], ['json', 'JSON'], ['lines', 'lines of text']];
const SEPARATORS = [['', 'detected'], [',', 'comma'], [';', 'semicolon'], ['\t', 'tab'], ['|', 'bar']];
const ENCODINGS = [
  ['', 'detected'], ['utf-8', 'UTF-8'], ['utf-16le', 'UTF-16'], ['windows-1252', 'Western (Windows-1252)'], ['windows-1250', 'Central European (Windows-1250)'],
  ['windows-1251', 'Cyrillic (Windows-1251)'], ['windows-1253', 'Greek (Windows-1253)'], ['windows-1254', 'Turkish (Windows-1254)'], ['macintosh', 'Western (Mac)'],
  ['shift_jis', 'Japanese (Shift JIS)'], ['gb18030', 'Simplified Chinese (GB 18030)'], ['big5', 'Traditional Chinese (Big5)'], ['euc-kr', 'Korean (EUC-KR)'],
];

/** The parts of a record, and what each is without a column. */
const PARTS = /** @type {const} */ ([['key', 'Key column', 'no key'], ['value', 'Value column', 'the whole row'], ['time', 'Time column', 'the time of writing']]);

/**
 * @param {string} topic
 * @param {{ authorizedOperations: string[] }} known the topic, as the API describes it
 * @param {() => void} wrote called when records have been written, also if not all
 */
export function importFile(topic, known, wrote) {
  /** @type {ConstructorParameters<typeof RecordReader>[1] & {}} */
  let options = {};
  let checking = new AbortController();
  let isPartlyWritten = false;
  const input = h('input', { type: 'file', name: 'file', required: true, onchange: () => { isPartlyWritten = false; relayout(); } });
  /** @param {string} setting @param {string[][]} choices */
  const choice = (setting, choices) => h('select', { name: setting, onchange: () => relayout() }, choices.map(([value, title]) => h('option', { value }, title)));
  const format = choice('format', FORMATS);
  const encoding = choice('encoding', ENCODINGS);
  const separator = choice('separator', SEPARATORS);
  const header = h('input', { type: 'number', name: 'header', min: '0', placeholder: 'detected; 0 for none', onchange: () => relayout() });
  const columns = h('div', { class: 'triple' });
  const result = h('div', { class: 'checked', role: 'status' });
  const asked = ask({
    title: `Write a file to ${topic}`,
    text: 'CSV, JSON or lines of text. The whole file is checked before anything is written.',
    fields: [
      field('File', input),
      h('div', { class: 'pair' }, field('Format', format), field('Encoding', encoding)),
      h('div', { class: 'pair' }, field('Header line', header), field('Separator', separator)),
      columns,
      result,
    ],
    action: 'Write',
    wide: true,
    submit: async (/** @type {(text: string) => void} */ tell) => {
      const reader = new RecordReader(input.files[0], { ...options });
      // Ctrl Enter submits the form even while its button is disabled.
      if (!(await passed)) throw new Error('Nothing was written.');
      if (isPartlyWritten) throw new Error('A part of this file is written already. Choose a file with the rest.');
      const progress = { written: 0 };
      await write(topic, reader, progress, () => asked.dialog.open, tell).finally(() => {
        isPartlyWritten = progress.written > 0;
        wrote();
      });
    },
  });
  let passed = Promise.resolve(false);
  asked.send.disabled = true;
  asked.dialog.addEventListener('close', () => checking.abort());

  /** Other rows have other columns, so the choice of columns starts over. */
  function relayout() {
    options = { format: format.value || undefined, encoding: encoding.value || undefined, separator: separator.value || undefined, headerLine: header.value === '' ? undefined : Number(header.value) };
    put(columns);
    passed = check();
  }

  /** @param {RecordReader} reader */
  function offer({ names, usual }) {
    if (columns.childElementCount > 0 || names.length === 0) return;
    put(columns, PARTS.map(([part, title, none]) => {
      const select = h('select', { name: part, onchange: () => { options[part] = select.value; passed = check(); } },
        h('option', { value: '' }, none), names.map((it, i) => it && h('option', { value: it, selected: usual[part] !== '' && i === indexOf(names, usual[part]) }, it)));
      return field(title, select);
    }));
  }

  async function check() {
    checking.abort();
    const { signal } = (checking = new AbortController());
    asked.send.disabled = true;
    put(result, input.files[0] && h('p', { class: 'muted' }, 'Checking the file …'));
    if (!input.files[0]) return false;
    const reader = new RecordReader(input.files[0], { ...options });
    const shown = await survey(topic, known, reader, signal).catch((/** @type {Error} */ wrong) => wrong);
    if (signal.aborted) return false;
    offer(reader);
    const isValid = !(shown instanceof Error);
    put(result, isValid ? shown : h('p', { class: 'problem' }, `This file cannot be written: ${shown.message}.`), [...reader.notes].map((it) => h('p', { class: 'muted' }, it)));
    asked.send.disabled = !isValid;
    return isValid;
  }
}

/**
 * Checks all records, and returns a view of the first ones with the totals.
 *
 * @param {string} topic @param {{ authorizedOperations: string[] }} known @param {RecordReader} reader @param {AbortSignal} signal
 */
async function survey(topic, known, reader, signal) {
  /** @type {{ name: string, value: string }[]} */
  const configs = mayOn(known, 'describe-configs') ? (await api(`topics/${name(topic)}/configs`, { signal })).configs : [];
  if (configs.length === 0) reader.notes.add("You may not read the topic's settings, so its limits are not checked.");
  const settings = Object.fromEntries(configs.map((it) => [it.name, it.value]));
  const first = [];
  let total = 0;
  let keyless = 0;
  for await (const record of reader) {
    signal.throwIfAborted();
    checkRecord(record, settings, Date.now(), reader.notes);
    if (frameBytes(record) > MAX_FRAME_BYTES) throw new Error(`line ${record.line} is too large for the console; use tailrace produce --import`);
    if (total++ < PREVIEW_RECORDS) first.push(record);
    if (record.key === null) keyless++;
  }
  const hasHeaders = first.some((it) => it.headers.length > 0);
  return [
    scrolls('The first records', h('table', null,
      h('thead', null, h('tr', null, ['Line', 'Key', 'Value', 'Time', hasHeaders && 'Headers'].map((it) => it && h('th', null, it)))),
      h('tbody', null, first.map((it) => h('tr', null,
        h('td', { class: 'muted' }, it.line), h('td', { class: 'clip' }, preview(it.key)), h('td', { class: 'clip' }, preview(it.value)),
        h('td', { class: 'time' }, it.timestamp === null ? 'now' : time(it.timestamp)), hasHeaders && h('td', { class: 'clip' }, it.headers.map(([header]) => header).join(', '))))))),
    h('p', null, `${records(total)} will be written.`, keyless > 0 && ` ${count(keyless)} ${keyless === 1 ? 'has' : 'have'} no key, and will be hidden from users whose token names keys.`),
  ];
}

/** Returns the size of a record as JSON, in which bytes are Base64. @param {FileRecord} record */
function frameBytes({ key, value, headers }) {
  const utf8 = new TextEncoder();
  return [key, value, ...headers.flat()].reduce((sum, it) => sum + 16 + (it instanceof Uint8Array ? (it.length * 4) / 3 : utf8.encode(JSON.stringify(it)).length), 0);
}

/** @param {number} number */
function records(number) {
  return `${count(number)} ${plural(number, 'record')}`;
}

/**
 * Writes the records in batches. After a failure it awaits those in flight, so that the count is exact.
 *
 * @param {string} topic @param {RecordReader} reader @param {{ written: number }} progress @param {() => boolean} isWanted @param {(text: string) => void} tell
 */
async function write(topic, reader, progress, isWanted, tell) {
  /** @type {Promise<unknown>[]} */
  let batch = [];
  /** @type {{ line: number, why: string }[]} */
  const rejected = [];
  let bytes = 0;
  let last = 0;
  let problem = '';
  try {
    for await (const { line, key, value, headers, timestamp } of reader) {
      batch.push(gateway().publish(topic, value, { key: key ?? undefined, headers, ...(timestamp !== null && { timestamp }) })
        .then(() => progress.written++, (/** @type {Error} */ failure) => rejected.push({ line, why: failure.message })));
      last = line;
      bytes += value?.length ?? 0;
      if (batch.length < AT_ONCE && bytes < BYTES_AT_ONCE) continue;
      await Promise.all(batch);
      batch = [];
      bytes = 0;
      tell(`${count(progress.written)} written`);
      if (!isWanted()) problem = 'Cancelled';
      if (problem || rejected.length > 0) break;
    }
  } catch (unreadable) {
    problem = /** @type {Error} */ (unreadable).message; // the file has changed since it was checked
  }
  await Promise.all(batch);
  const { written } = progress;
  if (!problem && rejected.length === 0) return toast(`Wrote ${records(written)}`);
  rejected.sort((a, b) => a.line - b.line);
  const lines = rejected.slice(0, 20).map((it) => it.line).join(', ') + (rejected.length > 20 ? ` and ${count(rejected.length - 20)} more` : '');
  const outcome = written === 0 ? 'Nothing was written.' : `Wrote ${records(written)}: those up to line ${last}${lines && `, except ${plural(rejected.length, 'line')} ${lines}`}.`;
  const message = `${problem || `Line ${rejected[0].line} failed: ${rejected[0].why}`}. ${outcome}`;
  if (!isWanted()) toast(message, 'bad');
  throw new Error(message);
}
