// SPDX-License-Identifier: Apache-2.0
// A share group's locked records by member, and its dead letters, which can be sent again.

import { gateway, name, search } from './api.js';
import { button, scrolls, toast } from './controls.js';
import { h, refresh } from './dom.js';
import { count, duration } from './format.js';

const ORIGIN = '__dlq.errors.';
const LETTERS = 50;
const READS = 8;

/** Shown below the members; draw it with each answer of the group's address. */
export function shared(page, id) {
  const locks = h('tbody');
  const letters = h('tbody');
  const where = h('span', { class: 'muted' });
  const again = button('Look again', { name: 'reset', kind: 'quiet small', onclick: () => look() });
  const sent = new Set();
  let topic = null;

  const element = h('div', { class: 'stack' },
    h('section', { class: 'card flush' }, h('header', null, h('h2', null, 'Locked records')),
      scrolls('Locked records', h('table', null,
        h('thead', null, h('tr', null, h('th', null, 'Topic'), h('th', { class: 'number minor' }, 'Partition'), h('th', { class: 'number' }, 'Offsets'), h('th', null, 'With'), h('th', { class: 'number' }, 'Since'), h('th', { class: 'number minor' }, 'For another'), h('th', { class: 'number minor' }, 'Delivery'))), locks))),
    h('section', { class: 'card flush' }, h('header', null, h('h2', null, 'Dead letters'), ' ', where, h('span', { class: 'grow' }), again),
      scrolls('Dead letters', h('table', null,
        h('thead', null, h('tr', null, h('th', null, 'From'), h('th', { class: 'number' }, 'Offset'), h('th', { class: 'number minor' }, 'Deliveries'), h('th', { class: 'minor' }, 'Why'), h('th', null, 'Key'), h('th', null, h('span', { class: 'unseen' }, 'Send again')))), letters))));

  function draw(known) {
    const clients = new Map(known.members.map((one) => [one.id, one.client]));
    const now = Date.now();
    refresh(locks, known.locks.map((one) => h('tr', null,
      h('td', null, h('a', { href: `#/topics/${name(one.topic)}` }, one.topic)),
      h('td', { class: 'number minor' }, one.partition),
      h('td', { class: 'number' }, one.first === one.last ? count(one.first) : `${count(one.first)} – ${count(one.last)}`),
      h('td', { title: one.member }, clients.get(one.member) || one.member),
      h('td', { class: 'number' }, duration(Math.max(0, now - one.since))),
      h('td', { class: 'number muted minor' }, duration(Math.max(0, one.until - now))),
      h('td', { class: 'number minor' }, one.deliveries))),
    known.locks.length === 0 && h('tr', null, h('td', { colspan: '7', class: 'muted' }, 'No member has records now')));
    if (topic !== known.deadLetters) {
      topic = known.deadLetters;
      look();
    }
  }

  /** Loads this group's newest dead letters, once and on request. They are not updated live. */
  async function look() {
    refresh(where, topic ? h('a', { href: `#/topics/${name(topic)}` }, topic) : 'errors.deadletterqueue.topic.name names no topic');
    again.hidden = !topic;
    const found = [];
    const wish = { filter: { headers: { [`${ORIGIN}group`]: id } }, order: 'newest', limit: LETTERS };
    try {
      for (let read = 0, rest; topic && read < READS && found.length < LETTERS && rest !== null; read++) {
        const answer = await search(topic, rest ? { ...wish, rest } : wish, page.signal);
        found.push(...answer.records);
        rest = answer.rest;
      }
    } catch (failure) {
      if (failure.status !== 404) throw failure;
    }
    show(found);
  }

  function show(found) {
    refresh(letters, found.map(letter), found.length === 0 && h('tr', null, h('td', { colspan: '6', class: 'muted' }, 'None')));
  }

  function letter(record) {
    const origin = Object.fromEntries(record.headers.filter(([header]) => header.startsWith(ORIGIN)).map(([header, value]) => [header.slice(ORIGIN.length), value]));
    const headers = record.headers.filter(([header]) => !header.startsWith(ORIGIN));
    const isCopy = record.value !== null;
    const place = `${record.partition}/${record.offset}`;
    const send = button(sent.has(place) ? 'Sent' : 'Send again', {
      name: 'send',
      kind: 'small',
      disabled: !isCopy || sent.has(place),
      title: isCopy ? `Writes it to ${origin.topic} once more` : 'The letter has no copy of the record: errors.deadletterqueue.copy.record.enable',
      onclick: ({ currentTarget }) => resend(currentTarget, place, origin, { ...record, headers }),
    });
    return h('tr', { 'data-id': place },
      h('td', null, h('a', { href: `#/topics/${name(origin.topic)}` }, `${origin.topic}-${origin.partition}`)),
      h('td', { class: 'number' }, count(Number(origin.offset))),
      h('td', { class: 'number minor' }, origin['delivery.count']),
      h('td', { class: 'minor' }, origin.message),
      h('td', { class: 'mono clip' }, typeof record.key === 'string' ? record.key : record.key === null ? '–' : 'bytes'),
      h('td', null, send));
  }

  async function resend(pressed, place, { topic: to, partition }, { key, value, headers }) {
    pressed.disabled = true;
    try {
      await gateway().publish(to, value, { key, headers, partition: Number(partition) });
      sent.add(place);
      pressed.lastChild.textContent = 'Sent';
      toast(`Sent to ${to}, partition ${partition}`);
    } catch (refused) {
      pressed.disabled = false;
      toast(refused.message, 'bad');
    }
  }

  return { element, draw };
}
