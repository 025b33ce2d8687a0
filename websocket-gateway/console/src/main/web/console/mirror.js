// SPDX-License-Identifier: Apache-2.0
// The mirror of another cluster, as a card of the overview.

import { api, name } from './api.js';
import { badge, scrolls } from './controls.js';
import { h, refresh } from './dom.js';
import { count, plural } from './format.js';
import { may } from './permissions.js';

const SHOWN = 10;
const TONES = { following: 'accent', stopped: 'warn', switched: 'good' };

/** Empty unless a mirror runs, or has left topics that are read-only. */
export function mirrorCard(page) {
  const place = h('div');
  let asking = false;
  // A source or controller that is down delays the state. The overview neither waits for it nor warns.
  async function look() {
    asking = true;
    const mirror = await api('mirror', { query: { size: SHOWN }, signal: page.signal }).catch(() => null);
    asking = false;
    if (mirror) refresh(place, (mirror.source !== null || mirror.switched < mirror.total) && card(mirror));
  }
  if (may('describe-configs')) page.every(5_000, () => { if (!asking) look(); });
  return place;
}

function card({ source, items, total, switched, notes }) {
  return h('section', { class: 'card' },
    h('header', null,
      h('h2', null, source === null ? 'Mirror, stopped' : `Mirror of ${source}`),
      h('span', { class: 'muted' }, `${count(switched)} of ${count(total)} ${plural(total, 'topic')} switched`)),
    total > 0 && scrolls('Mirrored topics', h('table', null,
      h('thead', null, h('tr', null, h('th', null, 'Topic'), h('th', { class: 'number minor' }, 'Partitions'), h('th', { class: 'number' }, 'Lag'), h('th', null, 'State'))),
      h('tbody', null, items.map(row)))),
    total > items.length && h('p', { class: 'muted' }, `tailrace mirror status lists all ${count(total)} topics.`),
    notes.map((note) => h('p', { class: 'why' }, note)));
}

function row({ topic, state, partitions, lag, problem }) {
  return h('tr', { 'data-id': topic },
    h('td', null, h('a', { class: 'name', href: `#/topics/${name(topic)}` }, topic)),
    h('td', { class: 'number minor' }, count(partitions)),
    h('td', { class: 'number' }, lag === null ? '–' : count(lag)),
    h('td', null, badge(problem ? 'failing' : state, problem ? 'bad' : TONES[state]), problem && h('div', { class: 'muted' }, problem)));
}
