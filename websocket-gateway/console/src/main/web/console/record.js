// SPDX-License-Identifier: Apache-2.0
// One record: its row, and its expanded details.

import { name, nodeUrl } from './api.js';
import { bytesOf, hex } from './bytes.js';
import { isDecodedWhole, senderOf, sizeOf } from './columns.js';
import { badge, button, copy, icon, menu, toast } from './controls.js';
import { h, put } from './dom.js';
import { jsonLine } from './files.js';
import { count, size, time } from './format.js';
import { FORMATS, partOf, read } from './formats.js';
import { SCHEMA_TYPES } from './registry.js';
import { recordAt } from './search.js';
import { full, isJson, pretty, preview, visible } from './values.js';

/** Rows that can only be shown with their complete value. It is loaded when the row scrolls into view. */
const waiting = new WeakMap();
const sight = new IntersectionObserver((entries) => {
  for (const { target } of entries.filter((one) => one.isIntersecting)) {
    sight.unobserve(target);
    waiting.get(target)();
  }
});

/** Loads the complete values of a record that was loaded as a preview. */
export async function complete(topic, record, signal) {
  if (!record.truncated) return;
  Object.assign(record, { truncated: undefined }, await recordAt(topic, record, signal));
}

/** @param view { topic, columns, shown, signal, again, completed } `again` writes a copy of a record, if the user may do that; `completed` is called when its complete value has been loaded */
export function recordRow(record, view) {
  const opener = h('button', { type: 'button', class: 'opener', 'aria-expanded': 'false', 'aria-label': `Offset ${record.offset} of partition ${record.partition}`, onkeydown: step }, icon('right'));
  const cells = () => view.columns.map(({ kind, cell }) => h('td', { class: kind }, cell(record, view.shown)));
  const line = h('tr', { class: 'record', onclick: open }, h('td', { class: 'opens' }, opener), cells());
  let detail = null;
  if (isDecodedWhole(record, view.shown)) {
    waiting.set(line, () => complete(view.topic, record, view.signal).then(() => {
      line.replaceChildren(line.firstChild, ...cells());
      view.completed(record);
    }, () => {})); // opening the record shows the error
    sight.observe(line);
  }

  function open(event) {
    if (event.detail > 0 && getSelection()?.toString()) return; // the click ended a selection of text
    opener.setAttribute('aria-expanded', String(!detail));
    if (detail) {
      detail.remove();
      detail = null;
      return;
    }
    const place = h('td', { colspan: String([...line.cells].filter((it) => it.offsetWidth > 0).length) });
    detail = h('tr', { class: 'detail' }, place);
    line.after(detail);
    if (!record.truncated) put(place, details(record, view));
    else {
      put(place, h('p', { class: 'muted', role: 'status' }, `Loading ${size(sizeOf(record))} …`));
      complete(view.topic, record, view.signal).then(() => put(place, details(record, view)), (failure) => put(place, h('p', { class: 'problem', role: 'alert' }, failure.message)));
    }
  }
  return line;
}

/** Up and down lead from record to record. */
function step(event) {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (!by) return;
  event.preventDefault();
  const all = [...event.currentTarget.closest('table').querySelectorAll('.opener')];
  all[all.indexOf(event.currentTarget) + by]?.focus();
}

function details(record, { topic, shown, again }) {
  const fullAs = (as) => full(partOf(record, 'value', as), as, shown.schema);
  const value = h('div', null, fullAs(shown.value));
  const formats = h('select', { 'aria-label': 'Show the value as', onchange: () => put(value, fullAs(formats.value)) },
    FORMATS.map(([id, title]) => h('option', { value: id, selected: id === shown.value }, id !== 'auto' ? title : record.decoded?.value?.json ? (record.decoded.value.format ? 'by its schema' : 'by the topic’s number format') : 'detect')));
  const text = () => {
    const { text: it } = read(partOf(record, 'value', formats.value), formats.value, shown.schema);
    return it === null ? hex(bytesOf(record.value)) : isJson(it) ? pretty(it) : it;
  };
  const link = `${location.origin}${location.pathname}#/topics/${name(topic)}?from=offset&partition=${record.partition}&offset=${record.offset}`;
  return h('div', { class: 'detail-body' },
    h('div', { class: 'toolbar thin' },
      formats,
      h('span', { class: 'grow' }),
      menu('Copy', [['Value', () => (record.value === null ? toast('There is no value') : copy(text()))], ['Record, as JSON', () => copy(jsonLine(record).trim())], ['Link to it', () => copy(link)], ['curl that writes it', () => copy(curl(topic, record))]], { name: 'copy', kind: 'quiet small' }),
      again && button('Produce again', { name: 'send', kind: 'quiet small', onclick: () => again(record) })),
    h('div', { class: 'detail-parts' },
      h('div', { class: 'detail-value' }, payloadOf(record), value),
      h('dl', { class: 'meta' },
        h('dt', null, 'Partition'), h('dd', null, record.partition),
        h('dt', null, 'Offset'), h('dd', null, count(record.offset)),
        h('dt', null, 'Time'), h('dd', null, time(record.timestamp)),
        senderOf(record) !== undefined && [h('dt', null, 'Sender'), h('dd', null, preview(senderOf(record)))],
        h('dt', null, 'Key'), h('dd', null, preview(partOf(record, 'key', shown.key), shown.key, shown.schema)),
        schemaLine(topic, record, 'key', 'Key schema'),
        schemaLine(topic, record, 'value', 'Value schema'),
        h('dt', null, 'Headers'), h('dd', null, record.headers.length === 0 ? h('span', { class: 'muted' }, 'none') : record.headers.map(([header, it]) => h('div', { class: 'header-line' }, badge(visible(header)), ' ', preview(it)))))));
}

/** A search returns the payload as JSON text, and a subscription has parsed it. */
function payloadOf(record) {
  if (!Object.hasOwn(record, 'payload')) return null;
  const text = typeof record.payload === 'string' ? record.payload : JSON.stringify(record.payload);
  return [h('p', { class: 'muted' }, 'Payload, with the types of its schema'), full(text), h('p', { class: 'muted' }, 'As stored')];
}

function schemaLine(topic, record, part, title) {
  if (!record.decoded?.[part]) return null;
  const { id, format, error } = record.decoded[part];
  if (!format && !error) return null; // a number has no schema
  return [h('dt', null, title), h('dd', null,
    format && h('a', { href: `#/schemas/ids/${id}?subject=${name(`${topic}-${part}`)}` }, `${SCHEMA_TYPES[format]}, id ${id}`),
    error && h('p', { class: 'problem' }, `Not decoded: ${error}`))];
}

function curl(topic, record) {
  const { key, value, headers } = JSON.parse(jsonLine(record));
  const body = JSON.stringify({ key, value, ...(headers.length > 0 && { headers }) }).replace(/'/g, "'\\''");
  return `curl -H 'content-type: application/json' -d '${body}' '${nodeUrl(`v1/topics/${name(topic)}/records`)}'`;
}
