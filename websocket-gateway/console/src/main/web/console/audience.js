// SPDX-License-Identifier: Apache-2.0
// The pages that are connected to the gateway: their subscriptions, presence and rejected tokens.

import { api, name } from './api.js';
import { connections } from './connections.js';
import { badge, empty, scrolls, tile } from './controls.js';
import { h, put, refresh } from './dom.js';
import { count, plural, time } from './format.js';
import { may } from './permissions.js';
import { visible } from './values.js';

const EVERY_MS = 3_000;

export async function audience(page) {
  page.trail(['Browsers']);
  const gaps = h('div', { role: 'status' });
  const tiles = h('div', { class: 'tiles' });
  const topics = h('section', { class: 'card flush' });
  const rejections = h('div');
  put(page.main, h('div', { class: 'toolbar' }, h('h1', null, 'Browsers')), gaps, tiles, topics, may('describe') && connections(page), rejections);

  page.every(EVERY_MS, async () => {
    const found = await api('pages', { signal: page.signal });
    const sum = (field) => found.topics.reduce((all, one) => all + one[field], 0);
    const seesCluster = found.connections !== undefined;
    refresh(gaps, unreached(found));
    refresh(tiles,
      seesCluster && tile('Connected', count(found.connections), 'WebSockets and event streams'),
      tile('Subscriptions', count(sum('subscriptions')), `to ${count(found.topics.length)} ${plural(found.topics.length, 'topic')}`),
      tile('Present', count(sum('present')), 'in lists of members'),
      seesCluster && tile('Rejected tokens', count(found.rejectedTokens), 'since the nodes started', found.rejectedTokens > 0 && 'warn'));
    refresh(topics, found.topics.length > 0
      ? table('Subscribed topics', [['Topic'], ['Subscriptions', 'number'], ['Present', 'number']], found.topics.map((one) => [topicLink(one.topic), count(one.subscriptions), count(one.present)]))
      : empty('No browser is subscribed', h('p', { class: 'muted' }, 'Browsers appear here when they read a topic with client.js, a WebSocket or server-sent events.')));
    refresh(rejections, found.rejections?.length > 0 && h('section', { class: 'card flush' },
      table('Last rejected tokens', [['Time'], ['User', 'clip'], ['Address', 'minor'], ['Node', 'number minor'], ['Reason']], found.rejections.map((one) => [time(one.at), claimed(one), one.host, one.node, one.reason]))));
  });
}

/** Returns a line about the pages that read one topic, which is empty while there are none. */
export function audienceOf(page, topic) {
  const line = h('div');
  page.every(EVERY_MS, async () => {
    const found = await api('pages', { signal: page.signal });
    const { subscriptions, present } = found.topics.find((one) => one.topic === topic) ?? {};
    refresh(line, subscriptions > 0 && h('p', { class: 'why' }, h('a', { href: '#/pages' }, 'Browsers'),
      ` have ${count(subscriptions)} ${plural(subscriptions, 'subscription')} to this topic`, present > 0 ? `, and ${count(present)} present.` : '.'), unreached(found));
  });
  return line;
}

function unreached({ unreached: nodes }) {
  return nodes.length > 0 && h('p', { class: 'why' }, badge('partial', 'warn'), ` The browsers of ${plural(nodes.length, 'node')} ${nodes.join(', ')} are missing: no answer.`);
}

/** Anyone can write a name into a token whose signature is wrong. The mark comes first, so that a long name cannot hide it. */
function claimed({ user, verified }) {
  return user ? [!verified && [badge('unverified', 'warn'), ' '], visible(user)] : '–';
}

function topicLink(topic) {
  return h('a', { class: 'name', href: `#/topics/${name(topic)}` }, topic);
}

/** @param columns [title, class] each */
function table(title, columns, rows) {
  return [
    h('header', null, h('h2', null, title)),
    scrolls(title, h('table', null,
      h('thead', null, h('tr', null, columns.map(([text, kind = '']) => h('th', { class: kind }, text)))),
      h('tbody', null, rows.map((cells) => h('tr', null, cells.map((cell, i) => h('td', { class: columns[i][1] ?? '' }, cell))))))),
  ];
}
