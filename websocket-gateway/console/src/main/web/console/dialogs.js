// SPDX-License-Identifier: Apache-2.0
// Dialogs: forms, and the confirmation that requires typing a name before something is deleted.

import { button, toast } from './controls.js';
import { h, put } from './dom.js';

/** When to say that something takes long. */
const LATE_MS = 2_000;

/**
 * @param {{ title: string, text?: string, fields?: unknown[], action: string, kind?: string, wide?: boolean, stay?: boolean, submit: (tell: (why: string) => void) => Promise<unknown> }} options
 *   `submit` returns a promise; the dialog closes when it is fulfilled and stays, with the reason, when it is not. Is given a function that says why it takes long
 */
export function ask({ title, text, fields = [], action, kind = 'primary', wide = false, submit, stay = false }) {
  const problem = h('p', { class: 'problem', role: 'alert', hidden: true });
  const waits = h('p', { class: 'muted', role: 'status' });
  const send = button(action, { kind, type: 'submit' });
  const form = h('form', { method: 'dialog' },
    h('header', null, h('h2', null, title), button('', { name: 'close', kind: 'quiet', 'aria-label': 'Close', onclick: () => dialog.close() })),
    h('div', { class: 'fields' }, text && h('p', { class: 'muted' }, text), fields, problem, waits),
    h('footer', null, button('Cancel', { kind: 'quiet', onclick: () => dialog.close() }), send));
  const dialog = h('dialog', { class: wide ? 'wide' : '' }, form);
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    send.disabled = true;
    problem.hidden = true;
    const late = setTimeout(() => put(waits, 'No answer yet; still waiting.'), LATE_MS);
    try {
      await submit((why) => {
        clearTimeout(late);
        put(waits, why);
      });
      if (!stay) dialog.close();
    } catch (refused) {
      problem.hidden = false;
      put(problem, refused.message);
    }
    clearTimeout(late);
    put(waits);
    send.disabled = false;
  });
  form.addEventListener('keydown', (event) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) form.requestSubmit();
  });
  // Text that is selected up to outside of the dialog ends with a click there, too.
  let outside = false;
  dialog.addEventListener('pointerdown', (event) => (outside = event.target === dialog));
  dialog.addEventListener('click', (event) => outside && event.target === dialog && dialog.close());
  dialog.addEventListener('close', () => dialog.remove());
  document.body.append(dialog);
  dialog.showModal();
  (form.querySelector('.fields input, .fields textarea, .fields select') ?? send).focus();
  return { dialog, send };
}

/** Something that cannot be undone: says what goes, and wants its name. */
export function destroy({ title, name, loses, action, submit, done }) {
  const typed = h('input', { type: 'text', autocomplete: 'off', spellcheck: 'false', 'aria-label': 'Name', oninput: () => (asked.send.disabled = typed.value !== name) });
  const asked = ask({
    title,
    fields: [
      h('div', { class: 'loses' }, loses),
      field(['Type ', h('b', { class: 'mono' }, name), ' to confirm'], typed),
    ],
    action,
    kind: 'danger',
    submit: async () => {
      await submit();
      toast(done);
    },
  });
  asked.send.disabled = true;
}

export function field(label, input, hint) {
  if (input.pattern && typeof hint === 'string') input.title = hint; // browsers show it with what is wrong
  return h('label', { class: 'field' }, h('span', null, label), input, hint && h('small', null, hint));
}
