// SPDX-License-Identifier: Apache-2.0
// Decodes Protocol Buffers without a schema: fields by number, each with its most likely type.

import { DEEPEST, Reader, textOf } from './bytes.js';

const LAST_FIELD = 536_870_911;

/** @returns the fields by number; fails if the bytes are no message */
export function protobuf(bytes, depth = 0) {
  if (depth > DEEPEST) throw new RangeError('nested too deeply');
  const reader = new Reader(bytes);
  const fields = {};
  while (reader.left > 0) {
    const tag = reader.varint();
    const field = Number(tag >> 3n);
    if (field < 1 || field > LAST_FIELD) throw new RangeError('no field');
    const value = read(reader, Number(tag & 7n), depth);
    if (!Object.hasOwn(fields, field)) fields[field] = value;
    else if (fields[field].repeated) fields[field].repeated.push(value);
    else fields[field] = { repeated: [fields[field], value] };
  }
  return Object.fromEntries(Object.entries(fields).map(([field, value]) => [field, value.repeated ?? value]));
}

function read(reader, type, depth) {
  switch (type) {
    case 0: return BigInt.asIntN(64, reader.varint());
    case 1: return fixed(reader.number('getFloat64', 8, true), new Reader(reader.bytes.subarray(reader.at - 8)).number('getBigInt64', 8, true));
    case 2: return inner(reader.take(Number(reader.varint())), depth);
    case 5: return fixed(reader.number('getFloat32', 4, true), new Reader(reader.bytes.subarray(reader.at - 4)).number('getInt32', 4, true));
    default: throw new RangeError('no type');
  }
}

/** Eight or four bytes are a fraction if that has an ordinary size, and otherwise a whole number. */
function fixed(fraction, whole) {
  const size = Math.abs(fraction);
  return whole === 0 || whole === 0n ? 0 : size > 1e-9 && size < 1e15 ? fraction : whole;
}

function inner(bytes, depth) {
  const text = textOf(bytes);
  if (text !== null) return text;
  try {
    return protobuf(bytes, depth + 1);
  } catch {
    return bytes;
  }
}
