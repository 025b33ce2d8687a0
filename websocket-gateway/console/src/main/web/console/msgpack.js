// SPDX-License-Identifier: Apache-2.0
// MessagePack, as https://github.com/msgpack/msgpack/blob/master/spec.md has it.

import { DEEPEST, Reader } from './bytes.js';

const decoder = new TextDecoder();

/** @returns the one value that the bytes are; fails if they are something else */
export function msgpack(bytes) {
  const reader = new Reader(bytes);
  const value = read(reader, 0);
  if (reader.left > 0) throw new RangeError('more than one value');
  return value;
}

function read(reader, depth) {
  if (depth > DEEPEST) throw new RangeError('nested too deeply');
  const type = reader.byte();
  if (type < 0x80) return type;
  if (type < 0x90) return map(reader, type & 0x0f, depth);
  if (type < 0xa0) return list(reader, type & 0x0f, depth);
  if (type < 0xc0) return decoder.decode(reader.take(type & 0x1f));
  if (type >= 0xe0) return type - 0x100;
  switch (type) {
    case 0xc0: return null;
    case 0xc2: return false;
    case 0xc3: return true;
    case 0xc4: case 0xc5: case 0xc6: return reader.take(size(reader, type - 0xc4));
    case 0xc7: case 0xc8: case 0xc9: return extension(reader, size(reader, type - 0xc7));
    case 0xca: return reader.number('getFloat32', 4);
    case 0xcb: return reader.number('getFloat64', 8);
    case 0xcc: case 0xcd: case 0xce: return size(reader, type - 0xcc);
    case 0xcf: return reader.number('getBigUint64', 8);
    case 0xd0: return reader.number('getInt8', 1);
    case 0xd1: return reader.number('getInt16', 2);
    case 0xd2: return reader.number('getInt32', 4);
    case 0xd3: return reader.number('getBigInt64', 8);
    case 0xd4: case 0xd5: case 0xd6: case 0xd7: case 0xd8: return extension(reader, 1 << (type - 0xd4));
    case 0xd9: case 0xda: case 0xdb: return decoder.decode(reader.take(size(reader, type - 0xd9)));
    case 0xdc: case 0xdd: return list(reader, size(reader, type - 0xdb), depth);
    case 0xde: case 0xdf: return map(reader, size(reader, type - 0xdd), depth);
    default: throw new RangeError('no MessagePack');
  }
}

/** A whole number of 1, 2 or 4 bytes. */
function size(reader, power) {
  return [() => reader.number('getUint8', 1), () => reader.number('getUint16', 2), () => reader.number('getUint32', 4)][power]();
}

function list(reader, length, depth) {
  if (length > reader.left) throw new RangeError('a list longer than the bytes');
  return Array.from({ length }, () => read(reader, depth + 1));
}

function map(reader, length, depth) {
  if (length > reader.left) throw new RangeError('a map longer than the bytes');
  return Object.fromEntries(Array.from({ length }, () => [String(read(reader, depth + 1)), read(reader, depth + 1)]));
}

/** Decodes an extension. Timestamps are the only standard type. */
function extension(reader, length) {
  const type = reader.number('getInt8', 1);
  const data = new Reader(reader.take(length));
  if (type !== -1) return { extension: type, data: data.bytes };
  const bits = length === 8 ? data.number('getBigUint64', 8) : null;
  const nanos = length === 12 ? data.number('getUint32', 4) : bits === null ? 0 : Number(bits >> 34n);
  const seconds = bits !== null ? bits & 0x3ffffffffn : length === 12 ? data.number('getBigInt64', 8) : data.number('getUint32', 4);
  return new Date(Number(seconds) * 1000 + nanos / 1e6).toISOString();
}
