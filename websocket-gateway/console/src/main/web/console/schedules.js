// SPDX-License-Identifier: Apache-2.0
// The records that wait in a scheduling topic, and the dialog that cancels one.

import { api, gateway, name } from './api.js';
import { badge, button, scrolls, toast } from './controls.js';
import { ask } from './dialogs.js';
import { h, put, refresh } from './dom.js';
import { count, plural, time } from './format.js';
import { visible } from './values.js';

const EVERY_MS = 3_000;
const TYPED_MS = 300;
const BASE64 = 'base64:';

export function schedules(page, place, topic, mayCancel) {
  const state = page.state({ key: '' });
  const list = h('div');
  let typing = 0;
  let turn = 0;
  const reload = () => load().catch((failure) => page.signal.aborted || toast(failure.message, 'bad'));
  const search = h('input', {
    type: 'search',
    placeholder: 'Find a whole key',
    'aria-label': 'Find a whole key',
    value: state.key,
    oninput: () => {
      state.key = search.value;
      page.remember();
      clearTimeout(typing);
      typing = setTimeout(reload, TYPED_MS);
    },
  });

  async function load() {
    const mine = ++turn;
    const { key } = state;
    const { target, waiting, problem, items } = await api(`topics/${name(topic)}/schedules`, { query: { key }, signal: page.signal });
    if (mine !== turn) return;
    refresh(list,
      h('p', { class: 'found', role: 'status' },
        `${count(waiting)} ${plural(waiting, 'record')} ${waiting === 1 ? 'waits' : 'wait'} for delivery to `, h('a', { class: 'name', href: `#/topics/${name(target)}` }, target), '.',
        key === '' ? waiting > items.length && ` These are the next ${items.length}.` : items.length === 0 && ' None has this key.',
        problem !== '' && [' ', badge('stuck', 'warn'), ` ${problem}`]),
      items.length > 0 && scrolls('Schedules', h('table', null,
        h('thead', null, h('tr', null, h('th', null, 'Due'), h('th', null, 'Key'), h('th', { class: 'minor' }, 'Value'), h('th', null, h('span', { class: 'unseen' }, 'Actions')))),
        h('tbody', null, items.map(row)))));
  }

  function row(it) {
    return h('tr', { 'data-id': `${it.partition} ${it.offset}` },
      h('td', null, time(it.due)),
      h('td', { class: 'clip mono' }, visible(it.key)),
      h('td', { class: 'clip mono minor' }, visible(it.preview)),
      h('td', { class: 'number' }, mayCancel && button('Cancel', { kind: 'quiet small', 'aria-label': `Cancel ${it.key}`, onclick: () => cancel(it) })));
  }

  function cancel({ key, partition, due }) {
    ask({
      title: `Cancel the schedule ${key}`,
      text: `The record is due at ${time(due)}. If you cancel it before then, it is never delivered.`,
      action: 'Do not deliver',
      kind: 'danger',
      submit: async (say) => {
        const bytes = key.startsWith(BASE64) ? Uint8Array.from(atob(key.slice(BASE64.length)), (it) => it.charCodeAt(0)) : new TextEncoder().encode(key);
        await gateway().publish(topic, null, { key: bytes, partition, onWait: ({ text }) => say(`Not cancelled yet: ${text}.`) });
        toast(`${key} no longer waits`);
        reload();
      },
    });
  }

  put(place, h('section', { class: 'card flush' }, h('header', null, h('h2', null, 'Schedules'), search), list));
  page.every(EVERY_MS, load);
}
