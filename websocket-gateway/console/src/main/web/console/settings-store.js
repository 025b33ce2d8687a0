// SPDX-License-Identifier: Apache-2.0
// The user's preferences, stored in this browser.

const KEY = 'tailrace.console';
const USUAL = { theme: 'auto', time: 'local', density: 'comfortable', limit: 50 };

export const settings = { ...USUAL, ...read() };

function read() {
  try {
    return JSON.parse(localStorage.getItem(KEY)) ?? {};
  } catch {
    return {}; // no storage in this browser: it works without
  }
}

export function set(name, value) {
  settings[name] = value;
  try {
    localStorage.setItem(KEY, JSON.stringify(settings));
  } catch {
    // as above
  }
  apply();
}

export function dark() {
  return settings.theme === 'dark' || (settings.theme === 'auto' && matchMedia('(prefers-color-scheme: dark)').matches);
}

export function apply() {
  document.documentElement.dataset.theme = dark() ? 'dark' : 'light';
  document.documentElement.dataset.density = settings.density;
}

matchMedia('(prefers-color-scheme: dark)').addEventListener('change', apply);

/** How records of a topic are shown; its columns are parts of a record, or fields of its JSON as `json.customer.name`. */
const SHOWN = { key: 'auto', value: 'auto', schema: '', columns: ['partition', 'offset', 'time', 'sender', 'key', 'value', 'size'] };
const TOPICS = `${KEY}.topics`;
const MOST_TOPICS = 200;

export function shownOf(topic) {
  return { ...SHOWN, ...topics()[topic] };
}

export function setShown(topic, shown) {
  const { [topic]: before, ...others } = topics();
  const kept = Object.entries(others).slice(-MOST_TOPICS + 1);
  try {
    localStorage.setItem(TOPICS, JSON.stringify({ ...Object.fromEntries(kept), [topic]: { ...before, ...shown } }));
  } catch {
    // as above
  }
}

function topics() {
  try {
    return JSON.parse(localStorage.getItem(TOPICS)) ?? {};
  } catch {
    return {};
  }
}
