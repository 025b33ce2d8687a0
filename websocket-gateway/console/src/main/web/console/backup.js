// SPDX-License-Identifier: Apache-2.0
// The state of the cluster's backup, for the overview.

import { api } from './api.js';
import { badge } from './controls.js';
import { h, refresh } from './dom.js';
import { duration, size } from './format.js';

/** A card that stays up to date; empty if the cluster has no backup. */
export function backupCard(page) {
  const frame = h('div');
  page.every(5_000, async () => {
    const state = await api('backup', { signal: page.signal });
    refresh(frame, state.place !== null && h('section', { class: 'card' },
      h('header', null, h('h2', null, 'Backup'), state.problem ? badge('behind', 'bad') : badge('up to date', 'good')),
      h('p', { class: 'why' },
        state.ageMs === null ? 'This node knows of no point to restore yet in ' : `The newest point is ${duration(state.ageMs)} old, and has ${size(state.bytes)} of records in `,
        h('span', { class: 'mono' }, state.place), '.'),
      state.problem && h('p', { class: 'why', role: 'status' }, `Reason: ${state.problem}.`)));
  });
  return frame;
}
