// SPDX-License-Identifier: Apache-2.0
// Avro's binary encoding: files, which contain their schema, and single records, for which the user supplies it.

import { DEEPEST, hex, json, Reader } from './bytes.js';

const decoder = new TextDecoder();
const NULLS_AT_ONCE = 10_000;
const MAGIC = [0x4f, 0x62, 0x6a, 0x01];

export function isAvroFile(bytes) {
  return MAGIC.every((byte, i) => bytes[i] === byte);
}

/** The records of a file, as a list. Fails for what is compressed: see {@link inflated}. */
export function avroFile(bytes) {
  const { reader, schema, codec } = head(bytes);
  if (codec !== 'null') throw new RangeError(`compressed by ${codec}`);
  return blocks(reader).flatMap(({ count, data }) => records(schema, count, data));
}

/** The same, for files that are compressed by deflate. */
export async function inflated(bytes) {
  const { reader, schema, codec } = head(bytes);
  if (codec !== 'deflate') return avroFile(bytes);
  const all = [];
  for (const { count, data } of blocks(reader)) {
    const plain = await new Response(new Blob([data]).stream().pipeThrough(new DecompressionStream('deflate-raw'))).arrayBuffer();
    all.push(...records(schema, count, new Uint8Array(plain)));
  }
  return all;
}

function head(bytes) {
  const reader = new Reader(bytes);
  reader.take(MAGIC.length);
  const meta = read({ type: 'map', values: 'bytes' }, reader, new Map(), 0);
  reader.take(16);
  return { reader, schema: JSON.parse(decoder.decode(meta['avro.schema'])), codec: meta['avro.codec'] ? decoder.decode(meta['avro.codec']) : 'null' };
}

function blocks(reader) {
  const all = [];
  while (reader.left > 0) {
    all.push({ count: Number(long(reader)), data: reader.take(Number(long(reader))) });
    reader.take(16);
  }
  return all;
}

function records(schema, count, data) {
  const reader = new Reader(data);
  const names = new Map();
  return Array.from({ length: within(count, reader) }, () => read(schema, reader, names, 0));
}

/** The schema of the last value: most lists have one for all. */
let last = {};

/**
 * One value. Before it may stand what registries put there: a zero and a number of four bytes; or Avro's own mark of single objects.
 *
 * @param schema its text
 */
export function avro(bytes, schema) {
  if (last.text !== schema) last = { text: schema, parsed: JSON.parse(schema) };
  const { parsed } = last;
  const hasId = bytes[0] === 0 && bytes.length >= 5;
  // Confluent's serializers write no length if the whole schema is "bytes".
  if (hasId && (parsed?.type ?? parsed) === 'bytes') return decimal(parsed, bytes.subarray(5));
  const marked = bytes[0] === 0xc3 && bytes[1] === 0x01 ? 10 : hasId && bytes.length > 5 ? 5 : 0;
  for (const from of marked ? [marked, 0] : [0]) {
    try {
      const reader = new Reader(bytes.subarray(from));
      const value = read(parsed, reader, new Map(), 0);
      if (reader.left === 0) return value;
    } catch (wrong) {
      if (from === 0) throw wrong;
    }
  }
  throw new RangeError('the bytes are longer than the schema says');
}

function read(schema, reader, names, depth) {
  if (depth > DEEPEST) throw new RangeError('nested too deeply');
  if (Array.isArray(schema)) return read(schema[Number(long(reader))] ?? fail('no such branch of a union'), reader, names, depth + 1);
  const type = typeof schema === 'string' ? schema : schema.type;
  if (typeof type !== 'string') return read(type, reader, names, depth + 1);
  if (schema.name) names.set(schema.name, schema).set(`${schema.namespace ?? ''}.${schema.name}`, schema);
  switch (type) {
    case 'null': return null;
    case 'boolean': return reader.byte() === 1;
    case 'int': case 'long': return logical(schema.logicalType, long(reader));
    case 'float': return reader.number('getFloat32', 4, true);
    case 'double': return reader.number('getFloat64', 8, true);
    case 'string': return decoder.decode(reader.take(Number(long(reader))));
    case 'bytes': return decimal(schema, reader.take(Number(long(reader))));
    case 'fixed': return decimal(schema, reader.take(schema.size));
    case 'enum': return schema.symbols[Number(long(reader))] ?? fail('no such symbol');
    case 'record': return Object.fromEntries(schema.fields.map((field) => [field.name, read(field.type, reader, names, depth + 1)]));
    case 'array': return items(reader, () => read(schema.items, reader, names, depth + 1));
    case 'map': return Object.fromEntries(items(reader, () => [read('string', reader, names, depth), read(schema.values, reader, names, depth + 1)]));
    default: return read(names.get(type) ?? names.get(`.${type}`) ?? [...names].find(([name]) => name.endsWith(`.${type}`))?.[1] ?? fail(`there is no type ${type}`), reader, names, depth + 1);
  }
}

function fail(text) {
  throw new RangeError(text);
}

function items(reader, one) {
  const all = [];
  for (let count = Number(long(reader)); count !== 0; count = Number(long(reader))) {
    if (count < 0) long(reader); // skips the block's size in bytes
    for (let i = within(Math.abs(count), reader); i > 0; i--) all.push(one());
  }
  return all;
}

/** Nulls take no room, so bytes alone do not bound them. */
function within(count, reader) {
  return count <= reader.left + NULLS_AT_ONCE ? count : fail('a list longer than the bytes');
}

function long(reader) {
  const bits = reader.varint();
  return BigInt.asIntN(64, (bits >> 1n) ^ -(bits & 1n));
}

function logical(type, value) {
  const micros = type === 'timestamp-micros' ? ((value % 1000n) + 1000n) % 1000n : 0n;
  const ms = { 'timestamp-millis': () => value, 'timestamp-micros': () => (value - micros) / 1000n, date: () => value * 86_400_000n }[type]?.();
  if (ms === undefined || ms > 8_640_000_000_000_000n || ms < -8_640_000_000_000_000n) return value;
  const text = new Date(Number(ms)).toISOString();
  if (type === 'date') return text.slice(0, -14);
  return micros === 0n ? text : `${text.slice(0, -1)}${String(micros).padStart(3, '0')}Z`;
}

function decimal({ logicalType, scale = 0 }, bytes) {
  if (logicalType !== 'decimal' || bytes.length === 0) return bytes;
  const value = BigInt.asIntN(bytes.length * 8, BigInt(`0x${hex(bytes)}`));
  const digits = String(value < 0n ? -value : value).padStart(scale + 1, '0');
  return `${value < 0n ? '-' : ''}${digits.slice(0, digits.length - scale)}${scale ? `.${digits.slice(-scale)}` : ''}`;
}

/** For previews: one record as it is, several as a list. */
export function avroJson(value) {
  return json(Array.isArray(value) && value.length === 1 ? value[0] : value);
}
