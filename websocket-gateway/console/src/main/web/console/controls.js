// SPDX-License-Identifier: Apache-2.0
// Controls: buttons, menus, selectors and brief notifications.

import { h, s } from './dom.js';

const ICONS = {
  overview: 'M3 3h6v8H3zM11 3h6v4h-6zM11 9h6v8h-6zM3 13h6v4H3z',
  topics: 'M3 5h14M3 10h14M3 15h9',
  views: 'M3 4h14v12H3zM3 8h14M3 12h14M8 4v12',
  groups: 'M7 9a2.5 2.5 0 1 0 0-5 2.5 2.5 0 0 0 0 5zM2.5 16c0-2.8 2-4.5 4.5-4.5s4.5 1.7 4.5 4.5M13 9.5a2 2 0 1 0 0-4M14 11.8c2 .3 3.5 1.8 3.5 4.2',
  pages: 'M3 4h14v12H3zM3 8h14M5.5 6h.01M8 6h.01',
  schemas: 'M7.5 3.5c-3.5 0-.5 6.5-4 6.5 3.5 0 .5 6.5 4 6.5M12.5 3.5c3.5 0 .5 6.5 4 6.5-3.5 0-.5 6.5-4 6.5',
  settings: 'M3 6h7M14 6h3M3 14h3M10 14h7M12 4v4M8 12v4',
  search: 'M9 14.5a5.5 5.5 0 1 0 0-11 5.5 5.5 0 0 0 0 11zM13 13l4 4',
  sun: 'M10 13.5a3.5 3.5 0 1 0 0-7 3.5 3.5 0 0 0 0 7zM10 2v2M10 16v2M2 10h2M16 10h2M4.3 4.3l1.4 1.4M14.3 14.3l1.4 1.4M4.3 15.7l1.4-1.4M14.3 5.7l1.4-1.4',
  moon: 'M16 12.5A6.5 6.5 0 0 1 7.5 4 6.5 6.5 0 1 0 16 12.5z',
  plus: 'M10 4v12M4 10h12',
  trash: 'M4 6h12M8 6V4h4v2M6 6l.7 10h6.6L14 6',
  send: 'M3 10l14-6-5 13-3-5z',
  play: 'M6 4l10 6-10 6z',
  pause: 'M7 4v12M13 4v12',
  copy: 'M7 7V4h9v9h-3M4 7h9v9H4z',
  close: 'M5 5l10 10M15 5L5 15',
  left: 'M12 4l-6 6 6 6',
  right: 'M8 4l6 6-6 6',
  reset: 'M4 4v5h5M4.5 9A6 6 0 1 1 4 11.5',
  access: 'M5.5 9V6.5a4.5 4.5 0 0 1 9 0V9M4 9h12v8H4zM10 12v2',
  save: 'M10 3v9M6 9l4 4 4-4M4 16h12',
  columns: 'M3 4h14v12H3zM8 4v12M13 4v12',
  broom: 'M12 3l5 5M10.5 9.5L14 6M4 16c3 .5 6-1 7.5-3.5L8 9C5.5 10.5 4 13 4 16z',
  menu: 'M3 6h14M3 10h14M3 14h14',
};

export function icon(name) {
  return s('svg', { viewBox: '0 0 20 20', class: `icon icon-${name}`, 'aria-hidden': 'true' }, s('path', { d: ICONS[name] }));
}

/** A figure with a title above it and a remark below. */
export function tile(title, value, more, tone) {
  return h('div', { class: `tile ${tone || ''}` }, h('h2', null, title), h('div', { class: 'figure' }, value), h('small', null, more));
}

/** A button with an icon and, if it is to be seen, a text. @param {string} text @param {{ name?: string, kind?: string, [attribute: string]: unknown }} [options] */
export function button(text, { name, kind = '', ...props } = {}) {
  return h('button', { type: 'button', class: `button ${kind}`, ...props }, name && icon(name), text && h('span', null, text));
}

/** A button that opens a list of things to do: [text, act, tone] each. Arrows move in it, Escape closes it. */
export function menu(text, items, { name, kind = '' } = {}) {
  const opener = button(text, { name, kind, 'aria-haspopup': 'menu', 'aria-expanded': 'false', onclick: () => (list.hidden ? open(0) : close()) });
  const list = h('div', { class: 'menu', role: 'menu', 'aria-label': text, hidden: true }, items.map(([what, act, tone = '']) =>
    h('button', { type: 'button', role: 'menuitem', tabindex: '-1', class: tone, onclick: () => { close(); act(); } }, what)));
  const place = h('div', {
    class: 'menu-place',
    onkeydown: (event) => {
      const all = [...list.children];
      const at = all.indexOf(document.activeElement);
      const to = { ArrowDown: at + 1, ArrowUp: at < 0 ? -1 : at - 1 + all.length, Home: 0, End: -1 }[event.key];
      if (event.key === 'Escape' && !list.hidden) close();
      else if (to === undefined || event.target.closest('dialog')) return;
      else if (list.hidden) open(to);
      else all.at(to % all.length).focus();
      event.preventDefault();
      event.stopPropagation();
    },
    onfocusout: (event) => event.relatedTarget && !place.contains(event.relatedTarget) && show(false),
  }, opener, list);

  function show(open) {
    list.hidden = !open;
    opener.setAttribute('aria-expanded', String(open));
    if (open) addEventListener('pointerdown', outside);
    else removeEventListener('pointerdown', outside);
  }

  function outside(event) {
    if (!place.contains(event.target)) show(false);
  }

  function open(at) {
    show(true);
    [...list.children].at(at).focus();
  }

  function close() {
    show(false);
    opener.focus();
  }

  return place;
}

/** A place for a table that is wider than a phone and has nothing to focus: the arrows scroll it when it has the focus itself. */
export function scrolls(name, table) {
  return h('div', { class: 'table-frame', role: 'region', 'aria-label': name, tabindex: '0' }, table);
}

export function badge(text, tone = '') {
  return h('span', { class: `badge ${tone}` }, text);
}

export function empty(title, ...more) {
  return h('div', { class: 'empty' }, h('div', { class: 'empty-waves', 'aria-hidden': 'true' }, waves()), h('h2', null, title), more);
}

function waves() {
  return s('svg', { viewBox: '0 0 120 40' }, [8, 20, 32].map((y) =>
    s('path', { d: `M0 ${y} q 7.5 -7 15 0 t 15 0 t 15 0 t 15 0 t 15 0 t 15 0 t 15 0 t 15 0` })));
}

/** One of several words; arrows move within it, as in any group of radio buttons. */
export function choice(name, options, chosen, onchange) {
  const group = h('div', {
    class: 'choice',
    role: 'radiogroup',
    'aria-label': name,
    onkeydown: (event) => {
      const step = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 }[event.key];
      if (!step) return;
      event.preventDefault();
      const all = [...group.children];
      const next = all[(all.indexOf(document.activeElement) + step + all.length) % all.length];
      next.focus();
      next.click();
    },
  });
  options.forEach(([value, text]) => {
    group.append(h('button', {
      type: 'button',
      role: 'radio',
      'data-value': value,
      'aria-checked': String(value === chosen),
      tabindex: value === chosen ? '0' : '-1',
      onclick: () => {
        for (const one of group.children) {
          one.setAttribute('aria-checked', String(one.dataset.value === value));
          one.tabIndex = one.dataset.value === value ? 0 : -1;
        }
        onchange(value);
      },
    }, text));
  });
  return group;
}

export async function copy(text) {
  // Browsers have a clipboard on secure pages only; this one may come by plain HTTP from another machine.
  if (navigator.clipboard) await navigator.clipboard.writeText(text);
  else {
    const area = document.body.appendChild(h('textarea', { class: 'unseen', value: text }));
    area.select();
    const copied = document.execCommand('copy');
    area.remove();
    if (!copied) return toast('The browser does not let this page copy', 'bad');
  }
  toast('Copied');
}

/** A line at the edge of the window that goes away by itself. */
export function toast(text, tone = '') {
  const shelf = document.querySelector('.toasts') ?? document.body.appendChild(h('div', { class: 'toasts', role: 'status', 'aria-live': 'polite' }));
  const line = h('div', { class: `toast ${tone}` }, text);
  shelf.append(line);
  setTimeout(() => line.remove(), tone === 'bad' ? 8000 : 3500);
}
