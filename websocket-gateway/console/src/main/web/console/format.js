// SPDX-License-Identifier: Apache-2.0
// Formats numbers, sizes and times for display and for input fields.

import { h } from './dom.js';
import { settings } from './settings-store.js';

const grouped = new Intl.NumberFormat('en');
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumFractionDigits: 1 });

export function count(number) {
  return number === null || number === undefined ? '–' : grouped.format(number);
}

/** The word for so many of it. */
export function plural(number, word) {
  return number === 1 ? word : `${word}s`;
}

/** Short, with the exact number as its title. */
export function short(number) {
  if (number === null || number === undefined) return '–';
  return number < 10_000 ? grouped.format(number) : h('span', { title: grouped.format(number) }, compact.format(number));
}

export function size(bytes) {
  if (bytes === null || bytes === undefined || bytes < 0) return '–';
  const units = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'];
  let at = 0;
  while (bytes >= 1000 && at < units.length - 1) {
    bytes /= 1000;
    at++;
  }
  return `${bytes >= 100 || at === 0 ? Math.round(bytes) : bytes.toFixed(1)} ${units[at]}`;
}

function two(number) {
  return String(number).padStart(2, '0');
}

export function time(ms, { date = true } = {}) {
  if (ms === null || ms === undefined || ms < 0) return '–';
  const at = new Date(ms);
  const utc = settings.time === 'utc';
  const part = (name) => (utc ? at[`getUTC${name}`]() : at[`get${name}`]());
  const clock = `${two(part('Hours'))}:${two(part('Minutes'))}:${two(part('Seconds'))}.${String(part('Milliseconds')).padStart(3, '0')}`;
  return date ? `${part('FullYear')}-${two(part('Month') + 1)}-${two(part('Date'))} ${clock}` : clock;
}

/** A time of today, or the day with it. */
export function minute(ms) {
  const [date, clock] = time(ms).split(' ');
  return (date === time(Date.now()).split(' ')[0] ? '' : `${date} `) + clock.slice(0, 5);
}

export function duration(ms) {
  if (ms > 0 && ms < 1000) return '< 1 s';
  const seconds = Math.floor(ms / 1000);
  if (seconds < 60) return `${seconds} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 86400) return both(Math.floor(seconds / 3600), 'h', Math.floor((seconds % 3600) / 60), 'min');
  return both(Math.floor(seconds / 86400), 'd', Math.floor((seconds % 86400) / 3600), 'h');
}

function both(large, unit, small, lesser) {
  return `${large} ${unit}${small > 0 ? ` ${small} ${lesser}` : ''}`;
}

/** A time as an input of that kind has it, in the zone that the settings name. */
export function toInput(ms) {
  const zone = settings.time === 'utc' ? 0 : new Date(ms).getTimezoneOffset() * 60_000;
  return new Date(ms - zone).toISOString().slice(0, 19);
}

/** What was typed there, in ms since 1970. */
export function fromInput(text) {
  return new Date(settings.time === 'utc' ? `${text}Z` : text).getTime();
}
