// SPDX-License-Identifier: Apache-2.0
// The list of views, and the page of one view.

import { api, name } from './api.js';
import { badge, button, empty, tile } from './controls.js';
import { h, put, refresh } from './dom.js';
import { count, duration, plural, size } from './format.js';
import { linked, list } from './lists.js';
import { mayCreateTopics, mayOn } from './permissions.js';
import { acceptDefaultTenant, alterView, createView, deleteView, skipRecords, typesText } from './view-dialogs.js';
import { viewRows } from './view-rows.js';

const COLUMNS = [[null, 'View'], [null, 'Source', 'minor'], [null, 'Tenant', 'minor'], [null, 'Rows', 'number'], [null, 'Lag', 'number minor'], [null, 'State']];
const TONES = { current: 'good', building: 'accent', importing: 'accent', behind: 'warn', unknown: 'warn', halted: 'bad' };

const known = (number, format = count) => (number === null ? '–' : format(number));

function stateOf({ state, percent, unreadableRows, fill }) {
  return h('div', { class: 'facts' },
    badge(percent === null ? state : `${state}, ${percent} %`, TONES[state]),
    percent !== null && h('progress', { max: 100, value: percent, 'aria-label': 'Progress of the build' }),
    fill && badge(`${fill.percent} % filled`, fill.stuck ? 'warn' : 'accent'),
    unreadableRows > 0 && badge(`${count(unreadableRows)} unreadable`, 'warn'));
}

export function views(page) {
  page.trail(['Views']);
  const others = h('p', { class: 'muted' });
  let withheld = [];
  const found = list(page, {
    path: 'views',
    source: async (query) => {
      const response = await api('views', { query, signal: page.signal });
      withheld = response.withheld ?? [];
      refresh(others, withheld.length > 0 && ['You need describe-configs to see the state of ', withheld.map((it, i) => [i > 0 && ', ', h('a', { class: 'name', href: `#/topics/${name(it)}` }, it)]), '.']);
      return response;
    },
    columns: COLUMNS,
    row: (one) => linked(one.name, `#/views/${name(one.name)}`,
      h('td', null, h('a', { class: 'name', href: `#/views/${name(one.name)}` }, one.name)),
      h('td', { class: 'mono minor' }, one.source),
      h('td', { class: 'mono minor' }, one.by ?? '–'),
      h('td', { class: 'number' }, known(one.rows)),
      h('td', { class: 'number minor' }, known(one.lagRecords)),
      h('td', null, stateOf(one))),
    nothing: ({ search }) => (withheld.length > 0 ? empty('No view whose state you may see') : search
      ? empty(`No view has “${search}” in its name`)
      : empty('No views yet', h('p', { class: 'muted' }, 'A view turns a topic into a live table for each tenant, with only the columns that you choose.'))),
  });
  put(page.main,
    h('div', { class: 'toolbar' }, h('h1', null, 'Views'), found.search, h('span', { class: 'grow' }),
      mayCreateTopics() && button('Create view', { name: 'plus', kind: 'primary', 'data-key': 'c', title: 'c', onclick: createView })),
    found.element, others);
  found.start();
}

export function view(page, id) {
  page.trail(['Views', '#/views'], [id]);
  const content = h('div', { class: 'view-page' });
  put(page.main, content);
  let columns;
  let rows;
  async function load() {
    try {
      const it = await api(`views/${name(id)}`, { signal: page.signal });
      refresh(content, details(it, load));
      ({ columns } = it);
      if (!mayOn(it, 'read')) return;
      rows ??= viewRows(page, id, () => columns);
      if (!rows.isConnected) content.after(rows);
    } catch (failure) {
      if (failure.status !== 404) throw failure;
      rows?.remove();
      refresh(content, h('h1', { class: 'unseen' }, id), empty(`There is no view ${id}`, h('a', { href: '#/views' }, 'All views')));
    }
  }
  return page.every(2_000, load);
}

function details(it, reload) {
  const mayAlter = mayOn(it, 'alter-configs');
  return [
    h('div', { class: 'toolbar' }, h('h1', { class: 'mono' }, it.name), stateOf(it), h('span', { class: 'grow' }),
      mayOn(it, 'read') && h('a', { class: 'button', href: `#/topics/${name(it.name)}` }, 'Records'),
      mayAlter && button('Change', { name: 'settings', onclick: () => alterView(it, reload) }),
      mayOn(it, 'delete') && button('Delete', { name: 'trash', kind: 'danger quiet', onclick: () => deleteView(it) })),
    it.cause && card(it.state === 'halted' ? 'Why it has halted' : `Why it is ${it.state}`,
      mayAlter && [
        it.remedy?.includes('--accept-default-tenant') && button('Accept the default tenant', { onclick: () => acceptDefaultTenant(it, reload) }),
        it.skip && button('Skip and continue', { onclick: () => skipRecords(it, reload) }),
      ],
      h('p', { role: 'status' }, h('b', null, 'Cause: '), it.cause, recordLink(it)),
      it.remedy && h('p', { class: 'why' }, h('b', null, 'Remedy: '), it.remedy)),
    it.unreadableRows > 0 && card(`It lacks ${count(it.unreadableRows)} ${plural(it.unreadableRows, 'row')}`, null,
      h('p', { class: 'why' }, 'A row is missing while its newest record cannot be read.', it.lastUnreadable && ` The last one: ${it.lastUnreadable}`)),
    it.fill && card(`${count(it.fill.rowsLeft)} ${plural(it.fill.rowsLeft, 'row')} without ${it.fill.columns.join(', ')}`, null,
      h('p', { class: 'why' }, 'Queries cannot name an added column until every row has it. ', it.fill.stuck ? 'The view cannot fill these rows: ' : 'The view is reading the values from its source', !it.fill.stuck && it.fill.cause && ', but ', it.fill.cause, '.')),
    h('div', { class: 'tiles' },
      tile('Rows', known(it.rows), it.by && 'of all tenants'),
      tile('Lag', known(it.lagRecords), [plural(it.lagRecords, 'record'), it.state !== 'current' && it.lagMs > 0 ? `, for ${duration(it.lagMs)}` : ' of the source']),
      tile('Store', known(it.storeBytes, size), 'rows and columns on disk'),
      tile('Leader', known(it.leader, (node) => `Node ${node}`), 'derives the rows')),
    card('Definition', null, definition(it)),
    card('In a page', null, h('code', null, `useTable('${it.name}', { limit: 50, total: true })`)),
  ];
}

/** Links to the source at the place where the view has halted. */
function recordLink({ source, skip }) {
  const [, partition, offset] = skip?.match(/^(\d+):(\d+)$/) ?? [];
  return offset && [' ', h('a', { href: `#/topics/${name(source)}?from=offset&offset=${offset}&partition=${partition}` }, 'Show the source from there')];
}

function card(title, action, ...content) {
  return h('section', { class: 'card' }, h('header', null, h('h2', null, title), action), content);
}

function definition({ source, acceptIncomplete, by, columns, types, claim, members, group, staff }) {
  const code = (text) => h('code', null, text);
  const entries = {
    Source: [h('a', { class: 'name', href: `#/topics/${name(source)}` }, source), acceptIncomplete && [' ', badge('may be incomplete', 'warn')]],
    [/[,*]/.test(by) ? 'Parties' : 'Tenant']: by ? code(by) : 'none',
    Columns: code(columns.join(', ')),
    Types: typesText(types) ? code(typesText(types)) : 'none',
    Access: [
      claim && ['An OIDC token', group && [' of the group ', code(group)], ' reads the tenants in its claim ', code(claim), '. '],
      members && ['An OIDC token', group && [' of the group ', code(group)], ' reads the tenants that the view ', code(members), ' has for its user. '],
      staff?.length > 0 && ['An OIDC token of ', code(staff.join(', ')), ' reads all rows. '],
      by && ['A Tailrace token reads a tenant by the keys ', code(by.includes(',') ? 'ROLE,PARTY/*' : 'TENANT/*'), '. '],
      'A user who may read the topic reads all rows.',
    ],
  };
  return h('dl', { class: 'view-definition' }, Object.entries(entries).map(([term, text]) => [h('dt', { class: 'muted' }, term), h('dd', null, text)]));
}
