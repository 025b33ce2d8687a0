// SPDX-License-Identifier: Apache-2.0
// Displays keys and values, as one line or in full.

import { inflated, isAvroFile, avroJson } from './avro.js';
import { bytesOf, hex } from './bytes.js';
import { button } from './controls.js';
import { h } from './dom.js';
import { count } from './format.js';
import { read } from './formats.js';

/** Characters that are shown at once: layout of very long texts takes a browser seconds. */
const LONG = 32 * 1024;
const STRETCH = 4 * 1024;
const LINE = 300;

/** Characters without a visible form: controls, direction marks, and those without width. */
// eslint-disable-next-line no-control-regex
const UNSEEN = /[\0-\x08\x0b-\x1f\x7f-\x9f\u2028\u2029\ufff9-\ufffb\p{Default_Ignorable_Code_Point}]/gu;

/** Text that ends with such a character where it belongs: in an emoji of several, between Arabic letters, in the flag of Wales. */
const JOINED = /(?:[\p{Extended_Pictographic}\p{Emoji_Modifier}\p{M}\p{Script=Arabic}\p{Script=Syriac}\p{Script=Mongolian}][\u200c\u200d\u180b-\u180f]|[^\s\p{Default_Ignorable_Code_Point}][\ufe00-\ufe0f\u{e0100}-\u{e01ef}]|\u{1f3f4}[\u{e0020}-\u{e007f}]+)$/u;

/** Text in which invisible characters are shown as code points. Copying it from the page gives the original characters. */
export function visible(text) {
  const parts = [];
  let from = 0;
  for (const { 0: character, index } of text.matchAll(UNSEEN)) {
    if (character === '\r' && text[index + 1] === '\n') continue;
    if (JOINED.test(text.slice(Math.max(0, index - 16), index + character.length))) continue;
    const code = character.codePointAt(0).toString(16).toUpperCase().padStart(4, '0');
    parts.push(text.slice(from, index), h('span', { class: 'code-point', 'data-code': code }, character));
    from = index + character.length;
  }
  return from === 0 ? text : [...parts, text.slice(from)];
}

/** The first characters; a surrogate pair is not split. */
function beginning(text, length) {
  return text.slice(0, length).replace(/[\ud800-\udbff]$/, '');
}

/** One line of it. @param size of the whole in bytes, if only its beginning was loaded */
export function preview(it, as = undefined, schema = undefined, size = undefined) {
  if (it === null || it === undefined) return h('span', { class: 'nothing' }, 'null');
  if (it.length === 0) return h('span', { class: 'nothing' }, 'empty');
  const { text, as: found, problem } = read(it, as, schema);
  if (text === null) {
    const bytes = bytesOf(it);
    return h('span', { class: 'mono bytes', title: problem }, hex(bytes.subarray(0, 32)).replace(/..(?!$)/g, '$& '), bytes.length > 32 && ' …', h('span', { class: 'muted' }, `  ${count(size ?? bytes.length)} bytes`));
  }
  if (text.trim() === '') return h('span', { class: 'nothing' }, 'white space');
  const short = text.length > LINE || size ? `${beginning(text, LINE)}…` : text;
  return /^\s*[[{]/.test(text) ? h('span', { class: 'json line' }, coloured(short)) : h('span', { class: `mono${['text', 'json'].includes(found) ? '' : ' number-like'}`, dir: 'auto' }, visible(short.replace(/[ \t\r\n]+/g, ' ')));
}

/** All of it. */
export function full(it, as = 'auto', schema = '') {
  if (it === null || it === undefined) return h('p', { class: 'nothing' }, 'null: there is no value. On a compacted topic, that deletes the key.');
  const { text, problem } = read(it, as, schema);
  const note = problem && h('p', { class: 'muted' }, problem);
  if (text === null && as !== 'hex' && isAvroFile(bytesOf(it))) {
    const place = h('div', null, h('p', { class: 'muted' }, 'Unpacking …'));
    inflated(bytesOf(it)).then((value) => place.replaceChildren(shown(avroJson(value))), () => place.replaceChildren(hexDump(it)));
    return place;
  }
  return h('div', null, note, text === null ? hexDump(it) : shown(text));
}

function hexDump(it) {
  return h('pre', { class: 'mono hex', tabindex: '0', 'aria-label': 'Bytes' }, dump(bytesOf(it)));
}

function shown(text) {
  return isJson(text)
    ? long(pretty(text), (part) => h('pre', { class: 'json', tabindex: '0', 'aria-label': 'Value' }, coloured(part)))
    : long(text, (part) => h('pre', { class: 'mono', tabindex: '0', 'aria-label': 'Value' }, visible(part)));
}

export function isJson(text) {
  if (!/^\s*[[{]/.test(text)) return false;
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

/** The beginning, and the rest if it is asked for. */
function long(text, show) {
  if (text.length <= LONG) return show(text);
  const place = h('div', null, show(beginning(text, LONG)), button(`Show all ${count(text.length)} characters`, { kind: 'small', onclick: () => place.replaceChildren(h('pre', { class: 'mono', tabindex: '0', 'aria-label': 'Value' }, stretches(text))) }));
  return place;
}

/** Indents without reading the numbers: 12345678901234567890 stays what it is. */
export function pretty(text) {
  const out = [];
  let depth = 0;
  let opened = false;
  const line = () => `\n${'  '.repeat(depth)}`;
  for (const token of text.match(/"(?:[^"\\]|\\.)*"|[{}[\],:]|[^\s{}[\],:"]+/g) ?? []) {
    const closes = token === '}' || token === ']';
    if (closes) depth--;
    // An empty object or list stays on its line.
    if (closes ? !opened : opened) out.push(line());
    opened = token === '{' || token === '[';
    if (opened) depth++;
    out.push(token === ':' ? ': ' : token);
    if (token === ',') out.push(line());
  }
  return out.join('');
}

const PARTS = /(?<k>"(?:[^"\\]|\\.)*")(?=\s*:)|(?<s>"(?:[^"\\]|\\.)*"?)|(?<n>-?\d[\d.eE+-]*)|(?<l>true|false|null)|[^"\d\-tfn]+|[\s\S]/g;

/** JSON, or the beginning of some, with its parts marked. */
function coloured(text) {
  const parts = [];
  for (const { 0: token, groups } of text.matchAll(PARTS)) {
    const kind = Object.keys(groups).find((name) => groups[name] !== undefined);
    if (kind) parts.push(h('span', { class: `j-${kind}` }, visible(token)));
    else if (typeof parts.at(-1) === 'string') parts[parts.length - 1] += token;
    else parts.push(token);
  }
  return parts.map((part) => (typeof part === 'string' ? visible(part) : part));
}

/** Runs of lines, of which the browser lays out those in sight. */
function stretches(text) {
  const parts = [];
  for (let from = 0, to; from < text.length; from = to) {
    const line = text.indexOf('\n', from + STRETCH);
    to = line < 0 ? text.length : line + 1;
    parts.push(h('span', { class: 'stretch' }, visible(text.slice(from, to))));
  }
  return parts;
}

function dump(bytes) {
  const lines = [];
  const most = Math.min(bytes.length, 16 * 1024);
  for (let at = 0; at < most; at += 16) {
    const row = bytes.subarray(at, Math.min(at + 16, most));
    const text = [...row].map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '·')).join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex(row).replace(/..(?!$)/g, '$& ').padEnd(47)}  ${text}`);
  }
  return lines.join('\n') + (bytes.length > most ? `\n… ${bytes.length - most} bytes more` : '');
}
