// SPDX-License-Identifier: Apache-2.0
// The columns and formats for a topic's records, which this browser remembers.

import { ask, field } from './dialogs.js';
import { h } from './dom.js';
import { fieldOf, pathsOf } from './filter.js';
import { count, size, time } from './format.js';
import { cutSize, FORMATS, isBinary, partOf, read } from './formats.js';
import { bytesOf, isReadable } from './bytes.js';
import { setShown } from './settings-store.js';
import { preview, visible } from './values.js';

const JSON_FIELD = 'json.';

/** Longer values are not decoded for the list. */
const LONGEST_DECODED = 256 * 1024;

/** A column is not made narrower than this to give room to others. */
const LEAST_WIDTH = 110;

const COLUMNS = {
  partition: { title: 'Partition', kind: 'number muted', cell: (record) => record.partition },
  offset: { title: 'Offset', kind: 'number', cell: (record) => count(record.offset) },
  time: { title: 'Time', kind: 'time', cell: (record) => time(record.timestamp) },
  sender: { title: 'Sender', kind: 'record-field', cell: (record) => (senderOf(record) === undefined ? h('span', { class: 'nothing' }, '–') : preview(senderOf(record))) },
  key: { title: 'Key', kind: 'record-key', cell: (record, shown) => line(record, 'key', shown) },
  value: { title: 'Value', kind: 'value', cell: (record, shown) => line(record, 'value', shown) },
  headers: { title: 'Headers', kind: 'record-field', cell: (record) => visible(record.headers.map(([name]) => name).join(', ')) },
  size: { title: 'Size', kind: 'number muted', cell: (record) => size(sizeOf(record)) },
};

/** Returns the user whose token wrote the record, or undefined. */
export function senderOf(record) {
  return record.headers.findLast(([name]) => name === 'tailrace.sender')?.[1] ?? undefined;
}

function line(record, part, shown) {
  return preview(partOf(record, part, shown[part]), shown[part], shown.schema, cutSize(record, part, shown[part]));
}

/** Size of the complete value in bytes. */
export function sizeOf(record) {
  return record.truncated?.value ?? bytesOf(record.value).length;
}

/** Whether the list needs the complete value of a record that was loaded as a preview: to decode it, or to find fields in it. */
export function isDecodedWhole(record, shown) {
  const value = partOf(record, 'value', shown.value);
  const isText = typeof value === 'string' && isReadable(value);
  return cutSize(record, 'value', shown.value) <= LONGEST_DECODED && (!isText || isBinary(shown.value) || fieldsOf(shown).length > 0);
}

/** The text of a field of a record's value; undefined if there is none. */
export function fieldText(record, path, shown) {
  const { text } = read(partOf(record, 'value', shown.value), shown.value, shown.schema);
  return text === null ? undefined : fieldOf(text, path);
}

function fieldCell(record, path, shown) {
  if (cutSize(record, 'value', shown.value) || record.value?.length > LONGEST_DECODED) return h('span', { class: 'nothing', title: 'The value is too long to show its fields here' }, '…');
  const text = fieldText(record, path, shown);
  return text === undefined ? h('span', { class: 'nothing' }, '–') : h('span', { dir: 'auto' }, visible(text));
}

/**
 * @param hasSenders whether a record with a sender was seen; most topics have none, and do without that column
 * @returns [{ id, title, kind, cell }]
 */
export function columnsOf(shown, hasSenders) {
  return shown.columns.filter((id) => hasSenders || id !== 'sender').map((id) => {
    if (COLUMNS[id]) return { id, ...COLUMNS[id] };
    const path = id.slice(JSON_FIELD.length);
    return { id, title: path, kind: 'record-field', cell: (record) => fieldCell(record, path, shown) };
  });
}

/** The paths of the fields that are columns. */
export function fieldsOf(shown) {
  return shown.columns.filter((id) => id.startsWith(JSON_FIELD)).map((id) => id.slice(JSON_FIELD.length));
}

/**
 * @param records displayed records that supply the fields to offer
 * @param done called when something else is to be shown
 */
export function chooseColumns(topic, shown, records, done) {
  const chosen = h('div', { class: 'checks', role: 'group', 'aria-label': 'Columns' }, Object.entries(COLUMNS).map(([id, { title }]) =>
    h('label', { class: 'check' }, h('input', { type: 'checkbox', name: id, checked: shown.columns.includes(id) }), title)));
  const fields = h('input', { type: 'text', value: fieldsOf(shown).join(', '), placeholder: 'customer.name, total', spellcheck: 'false', name: 'fields', list: 'paths' });
  const format = (of) => h('select', { name: of }, FORMATS.map(([id, title]) => h('option', { value: id, selected: shown[of] === id }, title)));
  const key = format('key');
  const value = format('value');
  const schema = h('textarea', { rows: '5', spellcheck: 'false', name: 'schema', value: shown.schema, placeholder: '{"type":"record", …}' });
  const avro = h('div', { hidden: true }, field('Avro schema', schema, 'Of values, or of keys if those are Avro. Files bring their own.'));
  const look = () => (avro.hidden = key.value !== 'avro' && value.value !== 'avro');
  key.addEventListener('change', look);
  value.addEventListener('change', look);
  look();
  const paths = offered(records, shown);
  ask({
    title: 'Columns and formats',
    fields: [
      chosen,
      field('Fields of JSON values', fields, paths.length > 0 ? `There are ${paths.slice(0, 8).join(', ')}${paths.length > 8 ? ' …' : ''}` : 'By their path, with commas between'),
      h('div', { class: 'pair' }, field('Keys are', key), field('Values are', value)),
      avro,
    ],
    action: 'Show',
    submit: async () => {
      if (!avro.hidden && schema.value.trim()) {
        try {
          JSON.parse(schema.value);
        } catch (wrong) {
          throw new Error(`The schema is not JSON: ${wrong.message}`);
        }
      }
      const columns = [...chosen.querySelectorAll('input:checked')].map((one) => one.name);
      const named = fields.value.split(',').map((one) => one.trim()).filter(Boolean).map((one) => JSON_FIELD + one);
      // Fields stand where the value would, which is the widest.
      const at = columns.includes('value') ? columns.indexOf('value') : columns.length;
      columns.splice(at, 0, ...named);
      setShown(topic, { columns, key: key.value, value: value.value, schema: schema.value });
      done();
    },
  });
}

function offered(records, shown) {
  const texts = records.slice(0, 20).filter((record) => !record.truncated).map((record) => read(partOf(record, 'value', shown.value), shown.value, shown.schema).text ?? '');
  return [...new Set(texts.flatMap((text) => [...pathsOf(text).keys()]))].slice(0, 50);
}

/** The widest content of each column so far. Columns never become narrower while rows come and go. */
const widest = new WeakMap();

/** Each column is as wide as its content, and the widest give way where there is not enough room. */
export function fit(table) {
  const frame = table.parentElement;
  const heads = [...table.tHead.rows[0]?.cells ?? []];
  for (const one of heads) one.style.width = '';
  table.style.width = '';
  table.classList.add('natural');
  const natural = heads.map((one) => {
    const width = Math.ceil(one.getBoundingClientRect().width);
    widest.set(one, Math.max(width, widest.get(one) ?? 0));
    return width && widest.get(one);
  });
  table.classList.remove('natural');
  const seen = heads.map((one, i) => i).filter((i) => natural[i] > 0).sort((a, b) => natural[a] - natural[b]);
  let room = frame.clientWidth;
  let width = 0;
  seen.forEach((i, at) => {
    const given = Math.max(Math.min(natural[i], LEAST_WIDTH), Math.min(natural[i], Math.floor(room / (seen.length - at))));
    heads[i].style.width = `${given}px`;
    room -= given;
    width += given;
  });
  // The last column of text takes the room that is left.
  const last = heads.findLast((one, i) => natural[i] > 0 && !one.classList.contains('number'));
  if (room > 0 && last) last.style.width = '';
  table.style.width = `${Math.max(width, frame.clientWidth)}px`;
  // The cell of an open record spans all visible columns; a narrow window hides some.
  for (const place of table.querySelectorAll('.detail > td')) place.colSpan = seen.length;
}
