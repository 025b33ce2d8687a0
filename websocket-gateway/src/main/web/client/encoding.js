// SPDX-License-Identifier: Apache-2.0
// Keys and values in the form that frames have.

import { unwritable } from './errors.js';

/** Encodes a key or value for a frame. It rejects values that JSON would silently drop. */
export function bytes(it) {
  if (it === null || it === undefined) return null;
  if (typeof it === 'string') {
    if (/\p{Surrogate}/u.test(it)) throw unwritable('a text with half a surrogate pair has no UTF-8');
    return it;
  }
  if (it instanceof ArrayBuffer || ArrayBuffer.isView(it)) {
    const view = it instanceof ArrayBuffer ? new Uint8Array(it) : new Uint8Array(it.buffer, it.byteOffset, it.byteLength);
    let text = '';
    for (let i = 0; i < view.length; i += 8192) text += String.fromCharCode(...view.subarray(i, i + 8192));
    return { base64: btoa(text) };
  }
  if (typeof Blob !== 'undefined' && it instanceof Blob) throw unwritable('read the Blob first: await blob.arrayBuffer()');
  let json;
  try {
    json = JSON.stringify(it);
  } catch (failure) {
    throw unwritable(failure.message);
  }
  if (json === undefined || json === 'null') throw withoutJson(it);
  if (/null|\{\}/.test(json)) JSON.stringify(it, rejectLoss); // a replacer is slow, and nothing else can stand for a lost value
  return json;
}

/** JSON has null for NaN and its like, and an empty object for maps, promises and all else without fields of their own. */
function rejectLoss(name, it) {
  const isLost = typeof it === 'number' ? !Number.isFinite(it) : typeof it === 'object' && it && !['Object', 'Array', 'String', 'Number', 'Boolean'].includes(kindOf(it)) && Object.keys(it).length === 0;
  if (isLost) throw withoutJson(it, name);
  return it;
}

export function kindOf(it) {
  return Object.prototype.toString.call(it).slice(8, -1);
}

function withoutJson(it, field) {
  return unwritable(`${typeof it === 'number' ? it : `a value of type ${kindOf(it)}`}${field ? ` in "${field}"` : ''} has no JSON; call, await or convert it first`);
}

/** Sixteen digits, also with a decimal point. Without a quantifier, V8 skips ahead in the text, which is ten times as fast. */
const LONG_NUMBER = new RegExp(`\\d${'[\\d.]'.repeat(15)}`);

/** Texts and numbers of JSON. */
const SCALARS = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * As JSON.parse, but some numbers of 16 digits or more become strings. By default these are the whole numbers beyond 2^53, as the node decodes those of
 * Avro and Protobuf.
 */
export function exact(json, needsString = isUnsafeInteger) {
  const parsed = JSON.parse(json); // first, as the replacement could make invalid JSON valid
  if (!LONG_NUMBER.test(json)) return parsed;
  const quoted = json.replace(SCALARS, (it) => (it.length > 15 && it[0] !== '"' && needsString(it) ? `"${it}"` : it));
  return quoted.length === json.length ? parsed : JSON.parse(quoted);
}

function isUnsafeInteger(digits) {
  return /^-?\d+$/.test(digits) && !Number.isSafeInteger(Number(digits));
}

export function isInexact(digits) {
  return isUnsafeInteger(digits) || (!/e/i.test(digits) && losesDigits(digits));
}

function losesDigits(digits) {
  const significant = (text) => text.replace(/e.*|\D/g, '').match(/[1-9](?:\d*[1-9])?/)?.[0];
  return significant(digits) !== significant(String(Number(digits)));
}

/** Returns the payload of Kafka Connect's envelope, and any other value as it is. */
export function withoutEnvelope(it) {
  return (it?.schema === null || it?.schema?.type) && Object.keys(it).join() === 'schema,payload' ? it.payload : it;
}

export function isBytes(it) {
  return it instanceof ArrayBuffer || ArrayBuffer.isView(it);
}

/** Marks the digits of a BigInt while they are a text. It is random, so that no text of a record has it. */
const WHOLE = `${Math.random()}${Math.random()}:`;

/** JSON that the server stores in the format of a schema. A BigInt keeps all digits. */
export function jsonToEncode(it) {
  if (typeof it !== 'bigint' && (typeof it !== 'object' || it === null || it instanceof ArrayBuffer || ArrayBuffer.isView(it))) return bytes(it);
  const marked = JSON.stringify(it, (name, one) => (typeof one === 'bigint' ? WHOLE + one : one));
  return marked.includes(WHOLE) ? marked.replace(SCALARS, (one) => (one.startsWith(`"${WHOLE}`) ? one.slice(WHOLE.length + 1, -1) : one)) : bytes(it);
}

export function parseOrUndefined(json) {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

/** Decodes a key or value of a frame. */
export function textOrBytes(it) {
  return it && typeof it === 'object' ? Uint8Array.from(atob(it.base64), (c) => c.charCodeAt(0)) : it;
}
