// SPDX-License-Identifier: Apache-2.0
import { name } from './api.js';
import { badge, empty } from './controls.js';
import { h, put } from './dom.js';
import { count, duration, short } from './format.js';
import { linked, list } from './lists.js';

const COLUMNS = [['group', 'Group'], ['urgency', 'State'], ['lag', 'Lag', 'number'], ['behind', 'Behind', 'number'], [null, 'Members', 'number minor'], [null, 'Topics', 'number minor'], [null, 'Protocol', 'minor']];
const STATES = ['Stable', 'Empty', 'PreparingRebalance', 'CompletingRebalance', 'Assigning', 'Reconciling', 'Dead'];

/** Where people look twice: ten minutes. */
const LATE_MS = 600_000;

export async function groups(page) {
  page.trail(['Groups']);
  const found = list(page, {
    path: 'groups',
    usual: { sort: 'urgency', descending: false, state: '' },
    columns: COLUMNS,
    row: (one) => linked(one.group, `#/groups/${name(one.group)}`,
      h('td', null, h('a', { class: 'name', href: `#/groups/${name(one.group)}` }, one.group)),
      h('td', null, one.fallsBehind && [h('span', { title: h('p', null, whyBehind(one)).textContent }, badge('falls behind', 'bad')), ' '], stateBadge(one.state)),
      h('td', { class: 'number' }, lag(one.uncommitted ? -1 : one.lag)),
      h('td', { class: 'number' }, behind(one.uncommitted ? -1 : one.behindMs)),
      h('td', { class: 'number minor' }, one.members),
      h('td', { class: 'number minor' }, one.topics),
      h('td', { class: 'muted minor' }, one.type, one.protocol && one.protocol !== 'consumer' && ` · ${one.protocol}`)),
    nothing: ({ search, state }) => (search || state ? empty('No such group') : empty('No groups yet', h('p', { class: 'muted' }, 'A group appears when its first consumer joins or commits, such as'), h('code', null, 'bin/kafka-console-consumer.sh --group readers …'))),
  });
  const states = h('select', { 'aria-label': 'State', onchange: () => found.change({ state: states.value }) }, h('option', { value: '' }, 'any state'), STATES.map((one) => h('option', { value: one, selected: found.wanted.state === one }, words(one))));
  put(page.main, h('div', { class: 'toolbar' }, h('h1', null, 'Groups'), found.search, states), found.element);
  found.start();
}

function words(state) {
  return state.replace(/([a-z])([A-Z])/g, '$1 $2').toLowerCase();
}

export function stateBadge(state) {
  return badge(words(state), { Stable: 'good', Empty: '', Dead: 'bad' }[state] ?? 'warn');
}

export function lag(records) {
  return records < 0 ? h('span', { class: 'muted' }, 'unknown') : h('span', { class: records === 0 ? 'muted' : 'lag' }, short(records));
}

/** Where most of a group's lag is, and how fast the group reads there, as a sentence in parts. */
export function whyBehind({ lag: all, mostLag }) {
  if (!mostLag) return [];
  const { topic, partition, offset, lag: here, readPerSecond: read, writtenPerSecond: written } = mostLag;
  const percent = Math.floor((here / Math.max(here, all)) * 100);
  return [
    percent === 100 ? 'All of its lag is in ' : `${percent} % of its lag is in `,
    h('a', { href: `#/topics/${name(topic)}?from=offset&offset=${offset}&partition=${partition}`, title: 'The first record that it has not read' }, `partition ${partition} of ${topic}`),
    read === undefined ? '.' : read > 0 ? `: ${rate(read)} read there, ${pace(written)} written.` : written > 0 ? `: nothing is read there, ${rate(written)} written.` : ': nothing is read there.',
  ];
}

function pace(perSecond) {
  return perSecond >= 10 ? count(Math.round(perSecond)) : String(Math.round(perSecond * 10) / 10);
}

function rate(perSecond) {
  return `${pace(perSecond)} ${pace(perSecond) === '1' ? 'record' : 'records'}/s`;
}

/** How old the first record is that is not read yet. */
export function behind(ms) {
  if (ms === undefined || ms < 0) return h('span', { class: 'muted' }, 'unknown');
  return ms === 0 ? h('span', { class: 'muted' }, '–') : h('span', { class: ms > LATE_MS ? 'lag high' : 'lag' }, duration(ms));
}
