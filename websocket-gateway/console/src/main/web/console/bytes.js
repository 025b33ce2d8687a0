// SPDX-License-Identifier: Apache-2.0
// A sequential reader of bytes, and lossless JSON output of values.

const utf8 = new TextEncoder();
const strict = new TextDecoder('utf-8', { fatal: true });

/** Deeper than what people nest, and far from what a browser's stack holds. */
export const DEEPEST = 64;

/** A key or value of a record: string, bytes or null. */
export function bytesOf(it) {
  return it === null || it === undefined ? new Uint8Array() : typeof it === 'string' ? utf8.encode(it) : it;
}

export function hex(bytes) {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}

export function base64(bytes) {
  let text = '';
  for (let i = 0; i < bytes.length; i += 8192) text += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(text);
}

/** Text, if the bytes are one that people can read; else null. */
export function textOf(bytes) {
  try {
    const text = strict.decode(bytes);
    return isReadable(text) ? text : null;
  } catch {
    return null;
  }
}

/** Control characters mean bytes that happen to be UTF-8. */
export function isReadable(text) {
  // eslint-disable-next-line no-control-regex
  return !/[\0-\x08\x0e-\x1a\x1c-\x1f\x7f]/.test(text);
}

/** A number of four bytes as people write it: 0.1, and not 0.10000000149011612. */
function shortest(value) {
  for (let digits = 6; digits < 9; digits++) {
    const short = Number(value.toPrecision(digits));
    if (Math.fround(short) === value) return short;
  }
  return value;
}

/** Fails, rather than reading past the end. */
export class Reader {
  at = 0;

  constructor(bytes) {
    this.bytes = bytes;
    this.view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get left() {
    return this.bytes.length - this.at;
  }

  take(length) {
    if (length < 0 || length > this.left) throw new RangeError('the bytes end too soon');
    return this.bytes.subarray(this.at, (this.at += length));
  }

  /** With the method of DataView that reads so many bytes. */
  number(method, length, littleEndian = false) {
    const at = this.at;
    this.take(length);
    const value = this.view[method](at, littleEndian);
    return method === 'getFloat32' ? shortest(value) : value;
  }

  byte() {
    return this.take(1)[0];
  }

  /** Seven bits a byte, the lowest first. */
  varint() {
    let low = 0;
    for (let shift = 0; shift < 28; shift += 7) {
      const byte = this.byte();
      low |= (byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt(low);
    }
    let value = BigInt(low);
    for (let shift = 28n; shift < 70n; shift += 7n) {
      const byte = this.byte();
      value |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return BigInt.asUintN(64, value);
    }
    throw new RangeError('a number of more than 64 bits');
  }
}

/** JSON text of a value that may have whole numbers of any size, and bytes. */
export function json(value) {
  if (typeof value === 'bigint') return String(value);
  if (typeof value === 'number' && !Number.isFinite(value)) return `"${value}"`;
  if (value instanceof Uint8Array) return `"0x${hex(value)}"`;
  if (Array.isArray(value)) return `[${value.map(json).join(',')}]`;
  if (value && typeof value === 'object') return `{${Object.entries(value).map(([name, it]) => `${JSON.stringify(name)}:${json(it)}`).join(',')}}`;
  return JSON.stringify(value ?? null);
}
