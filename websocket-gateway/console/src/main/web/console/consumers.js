// SPDX-License-Identifier: Apache-2.0
// The groups that read a topic, and their lag.

import { name } from './api.js';
import { audienceOf } from './audience.js';
import { button, empty } from './controls.js';
import { h, put } from './dom.js';
import { behind, lag, stateBadge } from './groups.js';
import { linked, list } from './lists.js';
import { resetOffsets } from './reset.js';

const COLUMNS = [[null, 'Group'], [null, 'State', 'minor'], [null, 'Lag', 'number'], [null, 'Behind', 'number'], [null, 'Members', 'number minor'], [null, 'Partitions committed', 'number minor']];

/** @param places whether the user may place groups in the topic */
export function consumers(page, place, topic, places) {
  const found = list(page, {
    path: `topics/${name(topic)}/groups`,
    what: 'groups',
    usual: {},
    columns: COLUMNS,
    row: (one) => linked(one.group, `#/groups/${name(one.group)}`,
      h('td', null, h('a', { class: 'name', href: `#/groups/${name(one.group)}` }, one.group)),
      h('td', { class: 'minor' }, stateBadge(one.state)),
      h('td', { class: 'number' }, lag(one.lag)),
      h('td', { class: 'number' }, behind(one.behindMs)),
      h('td', { class: 'number minor' }, one.members),
      h('td', { class: 'number minor' }, one.partitions)),
    nothing: () => empty('No group reads this topic', h('p', { class: 'muted' }, 'Groups appear that have committed a place in it, or whose members have partitions of it. Kafka consumers without a group leave no trace.')),
  });
  put(place,
    places && h('div', { class: 'toolbar tools' }, h('span', { class: 'grow' }), button('Place a group here', { name: 'plus', onclick: () => resetOffsets({ topics: [topic], done: found.load }) })),
    audienceOf(page, topic),
    found.element);
  found.start();
}
