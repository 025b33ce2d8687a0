// SPDX-License-Identifier: Apache-2.0
// The subjects of the schema registry.

import { name } from './api.js';
import { badge, button, empty } from './controls.js';
import { h, put } from './dom.js';
import { linked, list } from './lists.js';
import { register } from './register.js';
import { registry, SCHEMA_TYPES, subjectAddress, versionOf } from './registry.js';

const COLUMNS = [[null, 'Subject'], [null, 'Format'], [null, 'Version', 'number'], [null, 'Id', 'number minor']];

export async function subjects(page) {
  page.trail(['Schemas']);
  const found = list(page, {
    what: 'subjects',
    source: (wanted) => pageOf(wanted, page.signal),
    everyMs: 30_000,
    columns: COLUMNS,
    row: ({ subject, schemaType, version, id }) => linked(subject, subjectAddress(subject),
      h('td', null, h('a', { class: 'name', href: subjectAddress(subject) }, subject)),
      h('td', null, badge(SCHEMA_TYPES[schemaType])),
      h('td', { class: 'number' }, version),
      h('td', { class: 'number muted minor' }, id)),
    nothing: ({ search }) => (search
      ? empty('No such subject')
      : empty('No schemas yet', h('p', { class: 'muted' }, 'Register one here, or give your serializers this address:'), h('code', null, `schema.registry.url=${location.origin}`))),
  });
  put(page.main,
    h('div', { class: 'toolbar' }, h('h1', null, 'Schemas'), found.search, h('span', { class: 'grow' }),
      button('Register a schema', { name: 'plus', kind: 'primary', title: 'c', 'data-key': 'c', onclick: () => register({}, (subject) => (location.hash = subjectAddress(subject))) })),
    found.element);
  found.start();
}

/** The registry lists names only; the newest versions are requested for the visible rows. */
async function pageOf({ search, page, size }, signal) {
  const names = (await registry(`subjects?subjectPrefix=${name(':*:')}`, { signal })).filter((it) => it.toLowerCase().includes(search.toLowerCase()));
  const at = Math.min(page, Math.max(0, Math.ceil(names.length / size) - 1));
  const latest = (subject) => versionOf(subject, 'latest', signal).catch((failure) => (failure.status === 404 ? [] : Promise.reject(failure))); // deleted meanwhile
  return { items: (await Promise.all(names.slice(at * size, (at + 1) * size).map(latest))).flat(), total: names.length, page: at, size };
}

/** The address of an id, as records link to it, leads to a subject that has the id. */
export async function schemaById(page, id) {
  const hint = page.query.get('subject') ?? '';
  const users = await registry(`schemas/ids/${id}/versions?subject=${name(hint)}`, { signal: page.signal });
  const user = users.find((it) => it.subject === hint) ?? users[0];
  if (user) return location.replace(subjectAddress(user.subject, user.version));
  page.trail(['Schemas', '#/schemas'], [`Id ${id}`]);
  put(page.main, h('h1', null, `Schema ${id}`), empty('Its versions are deleted', h('p', { class: 'muted' }, 'Records with this id are still decoded.')));
}
