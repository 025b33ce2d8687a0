// SPDX-License-Identifier: Apache-2.0
// DOM helpers. Text always becomes a text node, so a record's content is never parsed as markup.

const SVG = 'http://www.w3.org/2000/svg';

/** What an element does on each event; kept beside it, so that {@link refresh} can give an element in place the doings of its successor. */
const doings = new WeakMap();

/** An element: h('button', { class: 'primary', onclick: save }, 'Save'). */
export function h(tag, props, ...children) {
  return fill(document.createElement(tag), props, children);
}

/** The same for SVG. */
export function s(tag, props, ...children) {
  return fill(document.createElementNS(SVG, tag), props, children);
}

function fill(element, props, children) {
  for (const [name, value] of Object.entries(props ?? {})) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith('on')) on(element, name.slice(2), value);
    else if (name === 'width%') element.style.width = `${value}%`;
    else if (name in element && typeof value !== 'string' && !(element instanceof SVGElement)) element[name] = value;
    else if (name === 'value') element.value = value;
    else element.setAttribute(name, value === true ? '' : value);
  }
  append(element, children);
  return element;
}

function on(element, event, act) {
  if (!doings.has(element)) doings.set(element, {});
  doings.get(element)[event] = act;
  element.addEventListener(event, perform);
}

function perform(event) {
  return doings.get(this)[event.type]?.call(this, event);
}

function append(element, children) {
  for (const child of children.flat(Infinity)) {
    if (child !== null && child !== undefined && child !== false) element.append(child);
  }
}

/** Puts new children in the place of the old ones. */
export function put(element, ...children) {
  element.replaceChildren();
  append(element, children);
  return element;
}

/**
 * Updates an element in place for periodic refreshes, changing only what differs, so that focus and text selection stay. A row with `data-id`
 * keeps the focus when it moves.
 */
export function refresh(element, ...children) {
  const focused = document.activeElement;
  const row = element.contains(focused) ? focused.closest('[data-id]') : null;
  const id = row?.dataset.id;
  const path = row && pathTo(focused, row);
  const next = document.createElement('div');
  append(next, children);
  match(element, next);
  if (row && row.dataset.id !== id) {
    const now = [...element.querySelectorAll('[data-id]')].find((one) => one.dataset.id === id);
    path.reduce((place, at) => place?.children[at], now)?.focus({ preventScroll: true });
  }
  return element;
}

function pathTo(element, above) {
  const path = [];
  for (let at = element; at !== above; at = at.parentElement) path.unshift([...at.parentElement.children].indexOf(at));
  return path;
}

function match(old, next) {
  const coming = [...next.childNodes];
  coming.forEach((child, i) => {
    const there = old.childNodes[i];
    if (!there) old.append(child);
    else if (there.nodeType !== child.nodeType || there.nodeName !== child.nodeName) there.replaceWith(child);
    else if (child.nodeType === Node.TEXT_NODE) {
      if (there.data !== child.data) there.data = child.data;
    } else become(there, child);
  });
  while (old.childNodes.length > coming.length) old.lastChild.remove();
}

function become(old, next) {
  for (const { name } of [...old.attributes]) {
    // What was opened stays open, and what got the focus keeps it.
    const stays = name === 'tabindex' || (name === 'open' && old.nodeName === 'DETAILS');
    if (!stays && !next.hasAttribute(name)) old.removeAttribute(name);
  }
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) === value) continue;
    if (name === 'style') old.style.cssText = value; // the page's policy forbids the attribute
    else old.setAttribute(name, value);
  }
  if (old.type === 'checkbox') old.checked = next.checked; // no attribute has it
  if (doings.has(old)) doings.set(old, {});
  for (const [event, act] of Object.entries(doings.get(next) ?? {})) on(old, event, act);
  match(old, next);
}
