// SPDX-License-Identifier: Apache-2.0
// The state of tiered storage, for the overview.

import { api } from './api.js';
import { badge } from './controls.js';
import { h, refresh } from './dom.js';
import { size } from './format.js';

/** Returns a card that stays up to date, and is empty if the node has no remote store. */
export function tieringCard(page) {
  const frame = h('div');
  page.every(5_000, async () => {
    const state = await api('tiering', { signal: page.signal });
    refresh(frame, state.place !== null && h('section', { class: 'card' },
      h('header', null, h('h2', null, 'Tiered storage'), state.problems.length > 0 ? badge('has problems', 'bad') : badge('works', 'good')),
      h('p', { class: 'why' }, `${size(state.bytes)} are in `, h('span', { class: 'mono' }, state.place), `, and ${size(state.lagBytes)} wait for their upload.`),
      state.problems.map((problem) => h('p', { class: 'why', role: 'status' }, problem))));
  });
  return frame;
}
