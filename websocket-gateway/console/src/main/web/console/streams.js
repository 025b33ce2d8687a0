// SPDX-License-Identifier: Apache-2.0
// The durable streams of a topic. The node lists them by a cursor, and does not know their number.

import { ask, name, nodeUrl } from './api.js';
import { badge, button, empty, scrolls } from './controls.js';
import { h, put, refresh } from './dom.js';
import { count, plural, time } from './format.js';
import { linked } from './lists.js';

const PAGE_STREAMS = 50;

/** A response may be short or empty, so a page takes up to this many requests. */
const MAX_REQUESTS = 10;

/** The pause in typing after which the search begins. */
const TYPED_MS = 250;

/** @typedef {{ name: string, contentType: string, closed: boolean, messages: number, partition: number, timestamp: number }} Stream */

/** @param {Element} place @param {string} topic */
export function streams(page, place, topic) {
  const state = page.state({ prefix: '' });
  const search = h('input', { type: 'search', placeholder: 'Name begins with', 'aria-label': 'Name begins with', value: state.prefix, oninput: typed });
  const rows = h('tbody');
  const frame = scrolls('Streams', h('table', { class: 'list' },
    h('thead', null, h('tr', null, h('th', null, 'Name'), h('th', null, 'State'), h('th', { class: 'minor' }, 'Content type'), h('th', { class: 'number' }, 'Messages'), h('th', { class: 'number minor' }, 'Partition'), h('th', { class: 'number minor' }, 'Last write'))), rows));
  const none = h('div');
  const foot = h('div', { class: 'pager' });
  put(place, h('section', { class: 'card flush' }, h('div', { class: 'toolbar inner' }, search, button('Refresh', { name: 'reset', onclick: restart })), frame, none, foot));
  let listing;
  let typing;

  function typed() {
    state.prefix = search.value;
    page.remember();
    clearTimeout(typing);
    typing = setTimeout(restart, TYPED_MS);
  }

  function restart() {
    // The cursor is undefined before the first response, and null after the last.
    listing = { prefix: state.prefix, found: new Map(), cursor: undefined, isLoading: false, problem: null };
    return more(listing);
  }

  async function more(list) {
    if (list.isLoading) return;
    Object.assign(list, { isLoading: true, problem: null });
    draw();
    const wanted = list.found.size + PAGE_STREAMS;
    try {
      for (let i = 0; i < MAX_REQUESTS && list === listing && list.cursor !== null && list.found.size < wanted; i++) {
        const query = new URLSearchParams({ prefix: list.prefix, limit: String(wanted - list.found.size), ...(list.cursor && { cursor: list.cursor }) });
        const response = await ask(nodeUrl(`v1/topics/${name(topic)}/streams?${query}`), { signal: page.signal });
        for (const stream of response.streams) list.found.set(stream.name, stream);
        list.cursor = response.cursor;
      }
    } catch (failure) {
      list.problem = failure.message;
    }
    list.isLoading = false;
    draw();
  }

  function draw() {
    const { prefix, found, cursor, isLoading, problem } = listing;
    const isComplete = cursor === null;
    frame.hidden = found.size === 0;
    refresh(rows, [...found.values()].map((stream) => row(topic, stream)));
    refresh(none, isComplete && found.size === 0 && empty(prefix ? `No name begins with “${prefix}”` : 'No streams yet'));
    const summary = `${count(found.size)} ${plural(found.size, 'stream')}${isComplete ? '' : ' so far'}, by partition and then the last written first`;
    refresh(foot, !(isComplete && found.size === 0) && h('span', { class: 'muted', role: 'status' }, problem ?? (isLoading ? 'Loading …' : summary)),
      !isComplete && button(problem ? 'Try again' : 'Load more', { onclick: () => more(listing) }));
  }

  restart();
}

/** @param {string} topic @param {Stream} stream */
function row(topic, stream) {
  const href = `#/topics/${name(topic)}/records?${new URLSearchParams({ from: 'oldest', partition: String(stream.partition), filter: keyFilter(stream.name) })}`;
  return linked(stream.name, href,
    h('td', null, h('a', { class: 'name mono', href }, stream.name)),
    h('td', null, stream.closed ? badge('closed') : badge('open', 'good')),
    h('td', { class: 'muted minor' }, stream.contentType),
    h('td', { class: 'number' }, count(stream.messages)),
    h('td', { class: 'number muted minor' }, stream.partition),
    h('td', { class: 'number minor' }, time(stream.timestamp)));
}

/** A filter cannot contain quotes or line breaks, so such a key is found by what precedes them. @param {string} key */
function keyFilter(key) {
  const [start] = key.split(/["\n\r\u2028\u2029]/);
  return `key:"${start}"${start === key ? '' : '*'}`;
}
