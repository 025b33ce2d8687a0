// SPDX-License-Identifier: Apache-2.0
// The problems of the cluster and the timeline of its events, for the overview.

import { api } from './api.js';
import { badge, button } from './controls.js';
import { h, refresh } from './dom.js';
import { duration, time } from './format.js';

const TONES = { critical: 'bad', warning: 'warn' };

/** The number of events at first, and the number that the nodes keep. */
const FIRST_EVENTS = 12;
const MAX_EVENTS = 2_000;

/** Returns a card that stays up to date, and is empty while the cluster is healthy. */
export function problemsCard(page, onStatus) {
  const frame = h('div');
  page.every(3_000, async () => {
    const status = await api('status', { signal: page.signal });
    onStatus(status);
    refresh(frame, status.problems.length > 0 && h('section', { class: 'card' },
      h('header', null, h('h2', null, 'Problems'), badge(status.status, TONES[status.status])),
      status.metadataAgeMs > 0 && h('p', { class: 'why' }, `No node that responds reaches a controller. The figures on this page are ${duration(status.metadataAgeMs)} old.`),
      h('ul', { class: 'problems' }, status.problems.map((one) => h('li', null,
        h('p', null, badge(one.code, TONES[one.severity]), ' ', h('b', null, one.message), one.sinceMs && h('span', { class: 'muted' }, ` since ${second(one.sinceMs)}`)),
        h('p', { class: 'muted' }, `${one.effect} ${one.remedy} See `, h('span', { class: 'mono' }, one.manual)))))));
  });
  return frame;
}

/** Returns a card with the newest events first. */
export function timelineCard(page) {
  const list = h('ol', { class: 'timeline' });
  const note = h('p', { class: 'why muted' });
  let last = FIRST_EVENTS;
  const more = button('Show older events', { kind: 'quiet', hidden: true, onclick: () => {
    last = Math.min(MAX_EVENTS, 4 * last);
    return load();
  } });
  async function load() {
    const { events, missing } = await api('events', { query: { last }, signal: page.signal });
    refresh(list, events.reverse().map((one) => h('li', { class: TONES[one.severity] ?? '' },
      h('time', { class: 'mono muted' }, second(one.timeMs)),
      h('span', null, TONES[one.severity] && [badge(one.severity, TONES[one.severity]), ' '], one.message))));
    refresh(note, missing.length > 0 && `The events that only ${missing.length > 1 ? 'nodes' : 'node'} ${missing.join(', ')} saw are missing.`);
    more.hidden = events.length < last || last === MAX_EVENTS;
  }
  page.every(5_000, load);
  return h('section', { class: 'card' }, h('header', null, h('h2', null, 'Events')), note, list, more);
}

function second(ms) {
  return time(ms).slice(0, -'.000'.length);
}
