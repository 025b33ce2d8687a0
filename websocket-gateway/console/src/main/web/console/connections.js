// SPDX-License-Identifier: Apache-2.0
// @ts-check
// The connections of users on all nodes: a search by name, and the dialog that disconnects a user.

import { api, name } from './api.js';
import { badge, button, scrolls, toast } from './controls.js';
import { ask } from './dialogs.js';
import { h, refresh } from './dom.js';
import { count, plural, time } from './format.js';
import { may } from './permissions.js';
import { visible } from './values.js';

/**
 * @typedef {{ topic: string, kind: string, keys?: string[], keyCount?: number }} Subscription
 * @typedef {{ user: string, principal: string, issuer?: string | null, host: string, node: number, transport: string, since: number, subscriptionCount: number, subscriptions: Subscription[] }} Connection
 * @typedef {{ total: number, items: Connection[], partial: boolean, unreached: number[] }} Found
 */

const EVERY_MS = 5_000;
const TYPED_MS = 300;

/** @type {Record<string, string | undefined>} */
const KINDS = { group: 'in a group', share: 'in a share group', presence: 'presence' };

/** @param {{ signal: AbortSignal, state: (usual: { user: string }) => { user: string }, remember: () => void, every: (ms: number, work: () => Promise<void>) => void }} page */
export function connections(page) {
  const state = page.state({ user: '' });
  const list = h('div');
  let typing = 0;
  let turn = 0;
  const reload = () => load().catch((/** @type {Error} */ failure) => page.signal.aborted || toast(failure.message, 'bad'));
  const search = h('input', {
    type: 'search',
    placeholder: 'Find a user',
    'aria-label': 'Find a user',
    value: state.user,
    oninput: () => {
      state.user = search.value.trim();
      page.remember();
      clearTimeout(typing);
      typing = setTimeout(reload, TYPED_MS);
    },
  });

  async function load() {
    const mine = ++turn;
    const { user } = state;
    /** @type {Found} */
    const found = await api('connections', { query: { search: user }, signal: page.signal });
    if (mine !== turn) return;
    const nobody = user ? `No user with "${user}" in the name is connected` : 'Nobody is connected';
    refresh(list,
      h('p', { class: 'found', role: 'status' },
        found.total === 0 ? nobody : `${count(found.total)} ${plural(found.total, 'connection')}`, found.total > found.items.length && `, of which ${found.items.length} are shown`,
        found.partial ? [' to the nodes that answered. ', badge('partial', 'warn'), ` ${missing(found.unreached)}`] : '.'),
      found.total > 0 && scrolls('Connections', h('table', null,
        h('thead', null, h('tr', null, h('th', null, 'User'), h('th', null, 'Subscribed to'), ['Address', 'Node', 'Transport', 'Since'].map((it) => h('th', { class: 'minor' }, it)), h('th', null, h('span', { class: 'unseen' }, 'Actions')))),
        h('tbody', null, found.items.map((it) => row(it, reload))))));
  }

  page.every(EVERY_MS, load);
  return h('section', { class: 'card flush' }, h('header', null, h('h2', null, 'Connections'), search), list);
}

/** @param {number[]} nodes */
function missing(nodes) {
  return `No answer: ${plural(nodes.length, 'node')} ${nodes.join(', ')}.`;
}

/** @param {Connection} it @param {() => void} reload */
function row(it, reload) {
  const more = it.subscriptionCount - it.subscriptions.length;
  return h('tr', { 'data-id': `${it.node} ${it.since} ${it.user}` },
    h('td', { class: 'clip', title: it.principal }, it.user ? visible(it.user) : h('span', { class: 'muted' }, 'anonymous')),
    h('td', null, it.subscriptions.map(subscription), more > 0 && h('div', { class: 'muted' }, `${count(more)} not shown`), it.subscriptionCount === 0 && h('span', { class: 'muted' }, 'nothing')),
    [it.host, it.node, it.transport === 'sse' ? 'event stream' : it.transport === 'polling' ? 'long polling' : 'WebSocket', time(it.since)].map((text) => h('td', { class: 'minor' }, text)),
    h('td', { class: 'number' }, it.user !== '' && may('alter') && button('Disconnect', { kind: 'quiet small', 'aria-label': `Disconnect ${it.user}`, onclick: () => disconnect(it, reload) })));
}

/** @param {Subscription} it */
function subscription({ topic, kind, keys = [], keyCount = 0 }) {
  return h('div', null, h('a', { class: 'name', href: `#/topics/${name(topic)}` }, topic), keys.map((key) => [' ', badge(visible(key))]),
    h('span', { class: 'muted' }, keyCount > keys.length && ` +${count(keyCount - keys.length)} ${plural(keyCount - keys.length, 'key')}`, KINDS[kind] && ` ${KINDS[kind]}`));
}

/** @param {Connection} connection @param {() => void} reload */
function disconnect({ user, principal, issuer }, reload) {
  const revoke = h('input', { type: 'checkbox', name: 'revoke' });
  ask({
    title: `Disconnect ${user}`,
    text: `Closes the connections of this user (as ${principal}) on all nodes. Browsers reconnect while their token or password is valid.`,
    fields: issuer ? [h('label', { class: 'check' }, revoke, `Also revoke the tokens that the user has now from ${issuer}`)] : [],
    action: 'Disconnect',
    kind: 'danger',
    submit: async () => {
      const done = await api('connections/disconnect', { method: 'POST', body: { user, principal, revoke: revoke.checked, ...(revoke.checked && issuer && { issuer }) } });
      const closed = `Closed ${count(done.disconnected)} ${plural(done.disconnected, 'connection')}`;
      const tokens = revoke.checked ? `, and revoked the tokens from ${done.revokedIssuers.join(', ')}` : '';
      reload();
      if (done.partial) throw new Error(`${closed}${tokens}, but the result is partial. ${missing(done.unreached)}`);
      toast(closed + tokens);
    },
  });
}
