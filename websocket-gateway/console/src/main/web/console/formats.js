// SPDX-License-Identifier: Apache-2.0
// The formats of keys and values: chosen by the user, or guessed from the bytes.

import { avro, avroFile, avroJson, isAvroFile } from './avro.js';
import { bytesOf, hex, isReadable, json, Reader, textOf } from './bytes.js';
import { msgpack } from './msgpack.js';
import { protobuf } from './protobuf.js';

/** [name, what people call it] each. */
export const FORMATS = [
  ['auto', 'Guess'], ['json', 'JSON'], ['text', 'Text'], ['int32', 'Integer, 4 bytes'], ['int64', 'Integer, 8 bytes'], ['double', 'Double'], ['uuid', 'UUID'],
  ['msgpack', 'MessagePack'], ['protobuf', 'Protobuf'], ['avro', 'Avro'], ['hex', 'Hex'],
];

const READ = {
  int32: (bytes) => whole(bytes, 4, 'getInt32'),
  int64: (bytes) => whole(bytes, 8, 'getBigInt64'),
  double: (bytes) => whole(bytes, 8, 'getFloat64'),
  uuid: (bytes) => (bytes.length === 16 ? hex(bytes).replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-') : fail('a UUID has 16 bytes')),
  msgpack: (bytes) => json(msgpack(bytes)),
  protobuf: (bytes) => json(protobuf(bytes)),
  avro: (bytes, schema) => (isAvroFile(bytes) ? avroJson(avroFile(bytes)) : schema ? json(avro(bytes, schema)) : fail('give the schema under “Columns and formats”')),
};

/** Whether keys or values of that format are something else than text. */
export function isBinary(as) {
  return Object.hasOwn(READ, as);
}

/**
 * What to show of a record's key or value: the JSON that the broker has decoded by its schema, unless another format was chosen. A text loses its quotes.
 *
 * @param part 'key' or 'value'
 */
export function partOf(record, part, as = 'auto') {
  const { json: text, truncated } = record.decoded?.[part] ?? {};
  if (text === undefined || (as !== 'auto' && as !== 'json')) return record[part];
  return text.startsWith('"') && !truncated ? JSON.parse(text) : text;
}

/** Returns true if a value begins like Debezium's envelope, or like its schema. */
export function isChangeEvent(record) {
  const text = partOf(record, 'value');
  return typeof text === 'string' && /^\{"before":.*"after":|^\{"schema":\{.*"field":"before"/.test(text);
}

/** The size in bytes of what {@link partOf} returns only the beginning of; undefined if that is complete. */
export function cutSize(record, part, as = 'auto') {
  return partOf(record, part, as) === record[part] ? record.truncated?.[part] : record.decoded[part].truncated;
}

/** Returns the bytes of the key that is displayed as this text; null if keys have to be decoded for a comparison. */
export function encoded(text, as) {
  const integer = { int32: [4, 'setInt32', Number], int64: [8, 'setBigInt64', BigInt] }[as];
  if (integer && /^-?\d{1,19}$/.test(text)) {
    const [length, method, type] = integer;
    const view = new DataView(new ArrayBuffer(length));
    view[method](0, type(text));
    return new Uint8Array(view.buffer);
  }
  return as === 'uuid' && /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text) ? Uint8Array.from(text.replaceAll('-', '').match(/../g), (it) => parseInt(it, 16)) : null;
}

function whole(bytes, length, method) {
  return bytes.length === length ? String(new Reader(bytes).number(method, length)) : fail(`it has ${bytes.length} bytes, not ${length}`);
}

function fail(text) {
  throw new RangeError(text);
}

/**
 * Text for people.
 *
 * @param it a key or value of a record: string, bytes or null
 * @param as one of {@link FORMATS}
 * @returns the text, what it was read as, and why that did not work, if it did not. Without a text there are only bytes to show
 */
export function read(it, as = 'auto', schema = '') {
  if (it === null || it === undefined) return { as: 'null', text: null };
  if (as === 'auto') return guess(it);
  if (as === 'hex') return { as, text: null };
  if (as === 'text' || as === 'json') return { as: as === 'json' ? textKind(it) : as, text: typeof it === 'string' ? it : new TextDecoder().decode(it) };
  try {
    return { as, text: READ[as](bytesOf(it), schema) };
  } catch (wrong) {
    const text = typeof it === 'string' && isReadable(it) ? it : null;
    return { as: text === null ? 'hex' : 'text', text, problem: `no ${FORMATS.find(([name]) => name === as)[1]}: ${wrong.message}` };
  }
}

function textKind(it) {
  return typeof it === 'string' && /^\s*[[{]/.test(it) ? 'json' : 'text';
}

function guess(it) {
  if (typeof it === 'string' && isReadable(it)) return { as: textKind(it), text: it };
  const bytes = bytesOf(it);
  const as = likely(bytes);
  if (as) return { as, text: READ[as](bytes) };
  const text = textOf(bytes);
  return text === null ? { as: 'hex', text: null } : { as: 'text', text };
}

/** Guesses a format: integers are mostly small, UUIDs have version bits, and other formats must parse to the end. */
function likely(bytes) {
  const small = bytes[0] === 0 || bytes[0] === 0xff;
  if (bytes.length === 4 && small) return 'int32';
  if (bytes.length === 8 && small && bytes[1] === bytes[0]) return 'int64';
  if (bytes.length === 16 && bytes[6] >> 4 >= 1 && bytes[6] >> 4 <= 8 && bytes[8] >> 6 === 2) return 'uuid';
  if (isAvroFile(bytes)) return can('avro', bytes);
  const isMap = (bytes[0] >= 0x80 && bytes[0] < 0xa0) || (bytes[0] >= 0xdc && bytes[0] <= 0xdf);
  return (isMap && can('msgpack', bytes)) || (bytes.length > 3 && can('protobuf', bytes));
}

function can(as, bytes) {
  try {
    READ[as](bytes);
    return as;
  } catch {
    return null;
  }
}
