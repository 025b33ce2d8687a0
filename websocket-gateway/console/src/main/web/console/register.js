// SPDX-License-Identifier: Apache-2.0
// Registers a schema, after a check against the versions of its subject.

import { name } from './api.js';
import { button, toast } from './controls.js';
import { ask, field } from './dialogs.js';
import { h, put } from './dom.js';
import { registry, SCHEMA_TYPES } from './registry.js';

/**
 * @param latest the version to begin with, with its text as it is shown; empty for a new subject
 * @param done receives the subject
 */
export function register(latest, done) {
  const subject = h('input', { type: 'text', name: 'subject', required: true, spellcheck: 'false', placeholder: 'orders-value', value: latest.subject });
  const type = h('select', { name: 'type' }, Object.entries(SCHEMA_TYPES).map(([id, title]) => h('option', { value: id, selected: id === latest.schemaType }, title)));
  const schema = h('textarea', { name: 'schema', rows: '14', required: true, spellcheck: 'false', value: latest.schema });
  const references = h('textarea', { name: 'references', rows: '2', spellcheck: 'false', placeholder: '[{"name":"shop.Customer","subject":"customer","version":1}]', value: latest.references?.length > 0 ? JSON.stringify(latest.references) : '' });
  const verdict = h('div', { class: 'verdict', role: 'status' });
  const path = () => `subjects/${name(subject.value.trim())}/versions`;

  function request() {
    try {
      return { method: 'POST', body: { schema: schema.value, schemaType: type.value, references: JSON.parse(references.value.trim() || '[]') } };
    } catch (wrong) {
      throw new Error(`The references are not JSON: ${wrong.message}`);
    }
  }

  async function check() {
    const { is_compatible: fits, messages = [] } = await registry(`compatibility/${path()}?verbose=true`, request());
    put(verdict, fits
      ? h('p', { class: 'fits' }, 'Compatible: this schema can be registered.')
      : h('div', { class: 'problem' }, h('b', null, 'Not compatible'), h('ul', { class: 'names', tabindex: '0' }, messages.map((it) => h('li', null, it)))));
    verdict.scrollIntoView({ block: 'nearest' });
    return fits;
  }

  const { dialog, send } = ask({
    title: latest.subject ? `New version of ${latest.subject}` : 'Register a schema',
    wide: true,
    stay: true,
    fields: [
      !latest.subject && field('Subject', subject, 'TOPIC-value for the values of a topic, TOPIC-key for its keys'),
      field('Format', type),
      field('Schema', schema),
      h('details', { open: references.value !== '' }, h('summary', null, 'References'), field('Schemas that this one imports', references)),
      verdict,
    ],
    action: 'Register',
    submit: async () => {
      if (!await check()) return;
      const { id } = await registry(path(), request());
      toast(id === latest.id ? `The subject has this schema already, with id ${id}` : `Registered with id ${id}`);
      dialog.close();
      done(subject.value.trim());
    },
  });
  send.before(button('Check', { onclick: () => send.form.reportValidity() && check().catch((failure) => put(verdict, h('p', { class: 'problem' }, failure.message))) }));
  dialog.addEventListener('input', () => put(verdict));
}
