// SPDX-License-Identifier: Apache-2.0
// The dialogs that create, change and delete a view.

import { api, name } from './api.js';
import { toast } from './controls.js';
import { ask, destroy, field } from './dialogs.js';
import { h, put } from './dom.js';

const text = (id, props) => h('input', { type: 'text', name: id, autocomplete: 'off', spellcheck: 'false', ...props });
const valueOf = (input) => input.value.trim() || null;
const namesOf = (input) => input.value.split(',').map((it) => it.trim()).filter(Boolean);
const typesOf = (input) => Object.fromEntries(namesOf(input).map((it) => it.match(/^(.*?)\s*(?::\s*([^:]*))?$/).slice(1).map((part) => part ?? '')));
export const typesText = (types) => Object.entries(types ?? {}).map((it) => it.join(':')).join(', ');

/** Returns the fields that an existing view can change too, and a function that reads them. */
function alterable(view) {
  const types = text('types', { value: view && typesText(view.types) });
  const claim = text('claim', { value: view?.claim });
  const members = text('members', { value: view?.members });
  const staff = text('staff', { value: view?.staff?.join(', ') });
  const group = text('group', { value: view?.group });
  return {
    fields: [
      field('Types', types, 'How columns compare, such as price:numeric'),
      h('div', { class: 'pair' }, field('Claim', claim, 'Names the tenants of an OIDC token'), field('Members', members, 'A view with the tenants of each user')),
      h('div', { class: 'pair' }, field('Group', group, 'That token must also be in it'), field('Staff', staff, 'Groups that read all rows')),
    ],
    read: () => ({ types: typesOf(types), claim: valueOf(claim), members: valueOf(members), group: valueOf(group), staff: namesOf(staff) }),
  };
}

/** The first submit shows a preview. The next creates the view, unless a field has changed. */
export function createView() {
  const called = text('view', { required: true, maxLength: 249, pattern: '[a-zA-Z0-9._\\-]+', placeholder: 'tickets' });
  const source = text('source', { required: true, placeholder: 'shop.public.tickets' });
  const columns = text('columns', { required: true, placeholder: 'id, status, updated_at' });
  const by = text('by');
  const check = h('input', { type: 'checkbox', checked: true });
  const incomplete = h('input', { type: 'checkbox' });
  const more = alterable();
  const sample = h('div', { class: 'checked', role: 'status' });
  let previewed;

  const { dialog, send } = ask({
    title: 'Create a view',
    wide: true,
    stay: true,
    fields: [
      h('div', { class: 'pair' }, field('Name', called), field('Source topic', source)),
      h('div', { class: 'pair' }, field('Columns', columns, 'The view hides all others'), field('Tenant', by, 'A column such as tenant_id, or several parties: shipper_id, watchers.*')),
      more.fields,
      h('div', { class: 'checks' }, h('label', { class: 'check' }, check, 'check against the source'), h('label', { class: 'check' }, incomplete, 'accept an incomplete source')),
      sample,
    ],
    action: 'Preview',
    submit: async () => {
      const body = { name: valueOf(called), source: valueOf(source), by: valueOf(by), columns: namesOf(columns), ...more.read(), check: check.checked, acceptIncomplete: incomplete.checked || null };
      const validateOnly = previewed !== JSON.stringify(body);
      const { preview } = await api('views', { method: 'POST', body: { ...body, validateOnly } }).catch(inDialogWords);
      if (validateOnly) {
        previewed = JSON.stringify(body);
        put(send, 'Create');
        put(sample, preview && previewOf(preview, body.columns)).scrollIntoView();
      } else {
        toast(`Created ${body.name}`);
        location.hash = `#/views/${name(body.name)}`;
      }
    },
  });
  dialog.addEventListener('input', () => {
    previewed = undefined;
    put(send, 'Preview');
    put(sample);
  });
}

/** The node's objections name the fields of the API. */
function inDialogWords(refused) {
  throw new Error(refused.message.replace('"acceptIncomplete"', '“accept an incomplete source”').replace('"check"', '“check against the source”'), { cause: refused });
}

function previewOf({ format, types, columns, rows, warnings }, chosen) {
  return [
    Object.keys(rows).length > 0 && [
      h('table', { class: 'view-preview' },
        h('thead', null, h('tr', null, h('th', null, 'Key'), h('th', null, 'Row'))),
        h('tbody', null, Object.entries(rows).map((cells) => h('tr', null, cells.map((it) => h('td', { class: 'mono' }, it)))))),
      h('p', { class: 'muted' }, `Format: ${format}. Types: ${typesText(types) || 'none'}. Left out: ${columns.filter((it) => !chosen.includes(it)).join(', ') || 'no column'}.`),
    ],
    warnings.map((it) => h('p', { class: 'problem' }, `Warning: ${it}`)),
  ];
}

export function alterView(view, reload) {
  const { fields, read } = alterable(view);
  const added = text('added');
  const check = h('input', { type: 'checkbox', checked: true });
  ask({
    title: `Change ${view.name}`,
    text: 'For another source or tenant, or for fewer columns, create another view.',
    fields: [
      fields,
      field('Add columns', added, 'All readers of the view will see them, and they cannot be removed'),
      h('div', { class: 'checks' }, h('label', { class: 'check' }, check, 'check against the source')),
    ],
    action: 'Save',
    submit: async () => {
      // Setting a claim needs an administrator, so unchanged fields stay out.
      const changes = Object.entries(read()).filter(([key, value]) => JSON.stringify(value) !== JSON.stringify(view[key]));
      if (namesOf(added).length > 0) changes.push(['columns', [...view.columns, ...namesOf(added)]], ['check', check.checked]);
      if (changes.length > 0) await api(`views/${name(view.name)}`, { method: 'PATCH', body: Object.fromEntries(changes) }).catch(inDialogWords);
      await reload();
    },
  });
}

export function skipRecords(view, reload) {
  ask({
    title: `Continue ${view.name}`,
    text: 'The view continues without the records that it cannot read. Their rows may stay missing or outdated until they change again.',
    fields: [h('div', { class: 'loses' }, view.cause)],
    action: 'Skip',
    kind: 'danger',
    submit: () => api(`views/${name(view.name)}/skip`, { method: 'POST', body: { skip: view.skip } }).then(reload),
  });
}

export function acceptDefaultTenant(view, reload) {
  ask({
    title: `Accept the default tenant in ${view.name}`,
    text: `Rows whose ${view.by} has the column's default are then shown to that tenant.`,
    fields: [h('div', { class: 'loses' }, 'Do this only if the column is never NULL, or if the converter has had replace.null.with.default=false since before that record. Otherwise that tenant sees rows that belong to nobody.')],
    action: 'Accept',
    kind: 'danger',
    submit: () => api(`topics/${name(view.name)}/configs`, { method: 'PATCH', body: { set: { 'view.accept.default.tenant': 'true' } } }).then(reload),
  });
}

export function deleteView(view) {
  destroy({
    title: `Delete ${view.name}`,
    name: view.name,
    loses: h('p', null, `Its live tables fail. The source ${view.source} stays, but a new view gets only the rows that the source still has.`),
    action: 'Delete the view',
    submit: async () => {
      await api(`views/${name(view.name)}`, { method: 'DELETE' });
      location.hash = '#/views';
    },
    done: `Deleted ${view.name}`,
  });
}
