// SPDX-License-Identifier: Apache-2.0
// One subject: its versions side by side, and the users of a version.

import { api, name } from './api.js';
import { badge, button, copy, empty, menu, scrolls, toast } from './controls.js';
import { ask, destroy, field } from './dialogs.js';
import { compact, sideBySide } from './diff.js';
import { h, put } from './dom.js';
import { plural } from './format.js';
import { mayOn } from './permissions.js';
import { register } from './register.js';
import { registry, SCHEMA_TYPES, subjectAddress, topicOf, versionOf } from './registry.js';
import { isJson, pretty, visible } from './values.js';

const LEVELS = {
  BACKWARD: 'a new schema reads the data of the latest one',
  BACKWARD_TRANSITIVE: 'a new schema reads the data of all versions',
  FORWARD: 'the latest schema reads the data of a new one',
  FORWARD_TRANSITIVE: 'all versions read the data of a new one',
  FULL: 'both ways, with the latest schema',
  FULL_TRANSITIVE: 'both ways, with all versions',
  NONE: 'no check',
};

/** Referring schemas that are listed by name; each takes a request. */
const MOST_REFERRERS = 50;

const textOf = ({ schema }) => (isJson(schema) ? compact(pretty(schema)) : schema.trimEnd());

/** What the user may not see, or what does not exist, is left out. */
const orNothing = (failure) => ([403, 404].includes(failure.status) ? null : Promise.reject(failure));

export async function subject(page, id) {
  page.trail(['Schemas', '#/schemas'], [id]);
  const { signal } = page;
  const path = `subjects/${name(id)}`;
  const versions = await registry(`${path}/versions`, { signal }).catch((failure) => (failure.status === 404 ? null : Promise.reject(failure)));
  if (!versions) return put(page.main, h('h1', { class: 'unseen' }, id), empty(`There is no subject ${id}`, h('a', { href: '#/schemas' }, 'All subjects')));
  const [latest, { compatibilityLevel: level }, topic] = await Promise.all([
    versionOf(id, 'latest', signal),
    registry(`config/${name(id)}?defaultToGlobal=true`, { signal }),
    topicOf(id) && api(`topics/${name(topicOf(id))}`, { signal }).catch(orNothing),
  ]);
  const state = page.state({ version: 0, against: 0 });
  const text = h('div');
  const users = h('dl', { class: 'meta users' });
  const pickers = h('div', { class: 'toolbar inner' });
  let shown = latest;
  let turn = 0;

  put(page.main,
    h('div', { class: 'toolbar' },
      h('h1', { class: 'mono' }, id),
      h('div', { class: 'facts' }, badge(SCHEMA_TYPES[latest.schemaType]), badge(`${versions.length} ${plural(versions.length, 'version')}`), h('span', { title: LEVELS[level] }, badge(level, 'accent'))),
      h('span', { class: 'grow' }),
      mayOn(topic ?? {}, 'write') && button('New version', { name: 'plus', kind: 'primary', title: 'c', 'data-key': 'c', onclick: () => register({ ...latest, schema: textOf(latest) }, showLatest) }),
      menu('More', [
        ['Copy the schema', () => copy(textOf(shown))],
        mayOn(topic ?? {}, 'alter-configs') && ['Set compatibility', setLevel],
        mayOn(topic ?? {}, 'delete') && ['Delete the subject', remove, 'bad'],
      ].filter(Boolean))),
    h('section', { class: 'card flush' }, pickers, text),
    h('section', { class: 'card' }, h('header', null, h('h2', null, 'Users of this schema')), users));
  await show();

  function showLatest() {
    Object.assign(state, { version: 0, against: 0 });
    page.remember();
    page.query = new URLSearchParams();
    subject(page, id).catch((failure) => signal.aborted || toast(failure.message, 'bad'));
  }

  async function show() {
    const mine = ++turn;
    const version = versions.includes(state.version) ? state.version : latest.version;
    const against = versions.includes(state.against) ? state.against : versions[versions.indexOf(version) - 1] ?? version;
    const [left, right] = await Promise.all([against, version].map((it) => versionOf(id, it, signal)));
    const rows = await usersOf(right, topic, signal);
    if (mine !== turn || signal.aborted) return;
    shown = right;
    const focused = pickers.contains(document.activeElement) && document.activeElement.name;
    pickers.hidden = versions.length === 1;
    put(pickers, picker('Compare', 'against', against), picker('with', 'version', version));
    if (focused) pickers.querySelector(`[name=${focused}]`).focus();
    put(text, scrolls('Versions', comparison(left, right)));
    put(users, rows.map(([title, links]) => [h('dt', null, title), h('dd', null, links.length > 0 ? links : h('span', { class: 'muted' }, 'none'))]));
  }

  function picker(label, key, chosen) {
    const onchange = ({ target }) => {
      state[key] = Number(target.value);
      page.remember();
      show().catch((failure) => signal.aborted || toast(failure.message, 'bad'));
    };
    return h('label', { class: 'check' }, label, h('select', { name: key, onchange }, versions.map((it) => h('option', { value: String(it), selected: it === chosen }, `version ${it}`))));
  }

  function setLevel() {
    const chosen = h('select', { name: 'level' }, Object.entries(LEVELS).map(([it, meaning]) => h('option', { value: it, selected: it === level }, `${it}: ${meaning}`)));
    ask({
      title: 'Set compatibility',
      wide: true,
      fields: [field('New versions must be', chosen)],
      action: 'Set',
      submit: () => registry(`config/${name(id)}`, { method: 'PUT', body: { compatibility: chosen.value } }).then(showLatest),
    });
  }

  function remove() {
    destroy({
      title: 'Delete the subject',
      name: id,
      loses: 'Producers no longer find its versions. Records that have their ids are still decoded.',
      action: 'Delete the subject',
      submit: () => registry(path, { method: 'DELETE' }).then(() => (location.hash = '#/schemas')),
      done: `Deleted ${id}`,
    });
  }
}

function comparison(left, right) {
  const sides = left.version === right.version ? [['right', right]] : [['left', left], ['right', right]];
  const line = (row, side) => (row.same || row[side] === null ? visible(row[side] ?? '') : h(side === 'left' ? 'del' : 'ins', null, visible(row[side])));
  return h('table', { class: 'versions' },
    h('thead', null, h('tr', null, sides.map(([, it]) => h('th', { scope: 'col' }, `Version ${it.version} · id ${it.id}`)))),
    h('tbody', null, sideBySide(textOf(left), textOf(right)).map((row) => h('tr', null, sides.map(([side]) => h('td', { class: 'mono' }, line(row, side)))))));
}

/** @returns [title, links] for each kind of user */
async function usersOf({ subject: own, version, id, references }, topic, signal) {
  const versionsWith = (it) => registry(`schemas/ids/${it}/versions?subject=${name(own)}`, { signal }).catch(orNothing);
  const [same, referrers, consumers] = await Promise.all([
    versionsWith(id),
    registry(`subjects/${name(own)}/versions/${version}/referencedby`, { signal }),
    topic && api(`topics/${name(topic.name)}/groups`, { signal }).catch(orNothing),
  ]);
  const importers = (await Promise.all(referrers.slice(0, MOST_REFERRERS).map(versionsWith))).flatMap((it) => it ?? []);
  const link = (href, text) => h('a', { class: 'chip', href }, text);
  const links = (list) => list.map((it) => link(subjectAddress(it.subject, it.version), `${it.subject}, version ${it.version}`));
  return [
    ['Topic', topic ? [link(`#/topics/${name(topic.name)}`, topic.name)] : []],
    ['Groups that read it', (consumers?.items ?? []).map(({ group }) => link(`#/groups/${name(group)}`, group))],
    ['Other subjects with this id', links((same ?? []).filter((it) => it.subject !== own))],
    ['Imported by', [...links(importers), ...(referrers.length > MOST_REFERRERS ? [`and ${referrers.length - MOST_REFERRERS} more`] : [])]],
    ['Imports', links(references)],
  ];
}
