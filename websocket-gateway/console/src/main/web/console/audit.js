// SPDX-License-Identifier: Apache-2.0
// The audit log of changes, denied requests and logins: the topic that nodes write with audit.enable=true.

import { api, name } from './api.js';
import { badge, button, empty } from './controls.js';
import { h, put, refresh } from './dom.js';
import { parse } from './filter.js';
import { time } from './format.js';
import { Search } from './search.js';

const TOPIC = '__audit';
const AT_A_TIME = 50;

/** The part of a page that shows it, newest first. */
export function audit(page) {
  const state = page.state({ filter: '' });
  const search = h('input', { type: 'search', placeholder: 'Search: alice, json.operation:DeleteTopics', 'aria-label': 'Search the audit', value: state.filter, onchange: () => {
    state.filter = search.value.trim();
    page.remember();
    start();
  } });
  const rows = h('tbody');
  const frame = h('div', { class: 'table-frame', hidden: true }, h('table', { class: 'audit' },
    h('thead', null, h('tr', null, ['When', 'Who', 'What', 'On', 'Outcome', 'From'].map((title) => h('th', { scope: 'col' }, title)))),
    rows));
  const nothing = h('div');
  const foot = h('div', { class: 'pager' });
  const element = h('section', { class: 'card flush' }, frame, nothing, foot);
  let reading = null;
  page.signal.addEventListener('abort', () => reading?.close());

  async function start() {
    reading?.close();
    const { filter, text } = parse(state.filter);
    let partitions;
    try {
      partitions = (await api(`topics/${name(TOPIC)}`, { signal: page.signal })).partitionList;
    } catch (refused) {
      if (!page.signal.aborted) tell(refused);
      return;
    }
    put(rows);
    const mine = (reading = new Search({ topic: TOPIC, partitions, filter, text, order: 'newest', limit: AT_A_TIME, onRecords: (some) => reading === mine && rows.append(...some.map(row)), onState: () => reading === mine && look() }));
    mine.resume();
  }

  function look() {
    const { running, ended, failed } = reading;
    if (failed) return tell(failed);
    const shown = rows.childElementCount > 0;
    frame.hidden = !shown;
    refresh(nothing, !shown && ended && empty(state.filter ? 'Nothing matches' : 'Nothing has happened yet'));
    refresh(foot, !running && !ended && button('Older', { onclick: () => reading.resume() }));
  }

  function tell(refused) {
    frame.hidden = true;
    put(foot);
    put(nothing, refused.status === 404
      ? empty('There is no audit', h('p', { class: 'muted' }, 'Nodes write one with audit.enable=true, from the first change or refusal on.'))
      : empty(refused.status === 403 ? 'You may not read the audit' : refused.message, refused.status === 403 && h('p', { class: 'muted' }, `Super users may, and those whom a rule allows to read just the topic ${TOPIC}.`)));
  }

  return { found: { search, element, start }, add: button('Refresh', { name: 'reset', kind: 'quiet', onclick: start }) };
}

function row({ value, timestamp }) {
  const event = parsed(value);
  const done = event.outcome === 'NONE';
  return h('tr', null,
    h('td', { class: 'when mono' }, time(timestamp)),
    h('td', { class: 'who' }, h('b', null, event.principal)),
    h('td', { class: 'what' }, event.operation),
    h('td', { class: 'on' }, [event.resourceType?.toLowerCase(), ' ', h('span', { class: 'mono' }, event.resource)], event.details && h('div', { class: 'muted' }, event.details)),
    h('td', { class: 'outcome' }, badge(done ? 'done' : event.outcome.toLowerCase().replaceAll('_', ' '), done ? 'good' : 'bad')),
    h('td', { class: 'from muted' }, event.host, ' · ', event.listener));
}

/** Parses an event leniently, as any client with write access to the topic can write any bytes. */
function parsed(value) {
  try {
    return { outcome: '', ...JSON.parse(value) };
  } catch {
    return { operation: String(value), outcome: '' };
  }
}
