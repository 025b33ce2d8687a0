// SPDX-License-Identifier: Apache-2.0
// Partitions that are moving to other nodes.

import { api, name } from './api.js';
import { toast } from './controls.js';
import { ask } from './dialogs.js';
import { h } from './dom.js';

/** Of a partition that is being moved: how much of it has arrived. */
export function progressOf({ adding = [], copied = {}, leader, start = 0 }) {
  if (adding.length === 0) return null;
  const all = Math.max(1, (copied[leader] ?? start) - start);
  const least = Math.min(...adding.map((node) => Math.max(0, (copied[node] ?? start) - start)));
  const percent = Math.min(100, Math.floor((least / all) * 100));
  return h('span', { class: 'moving' }, h('progress', { max: '100', value: String(percent), 'aria-label': `Copied to ${adding.join(', ')}` }), ` ${percent} % at ${adding.join(', ')}`);
}

/** @param known the topic; `load` asks again */
export async function movePartitions(known, load) {
  const brokers = (await api('cluster')).brokers.filter((one) => !one.stateless);
  if (brokers.length === 1) return toast('There is one node only, and so no other to move partitions to');
  const moving = known.partitionList.filter((one) => one.adding.length + one.removing.length > 0);
  const inputs = known.partitionList.map((one) => ({ one, input: h('input', { type: 'text', value: one.replicas.join(', '), inputmode: 'numeric', 'aria-label': `Nodes of partition ${one.partition}`, disabled: moving.includes(one) }) }));
  const cancel = h('input', { type: 'checkbox' });
  const nodes = (text) => text.split(/[\s,]+/).filter(Boolean).map(Number);
  const spread = h('button', { type: 'button', class: 'button small', onclick: () => {
    const ids = brokers.filter((one) => !one.fenced).map((one) => one.id);
    inputs.forEach(({ one, input }, i) => !input.disabled && (input.value = Array.from({ length: Math.min(ids.length, one.replicas.length) }, (_, k) => ids[(i + k) % ids.length]).join(', ')));
  } }, 'Spread over all nodes');
  ask({
    title: 'Move partitions',
    text: `Nodes: ${brokers.map((one) => one.id + (one.fenced ? ' (out of service)' : '')).join(', ')}. The first of a partition's nodes is its preferred leader. Consumers and producers go on meanwhile.`,
    fields: [
      moving.length > 0 && h('label', { class: 'check' }, cancel, `call off the ${moving.length} that are moving`),
      brokers.length > 1 && h('div', null, spread),
      h('div', { class: 'diff' }, h('table', null, h('thead', null, h('tr', null, h('th', { class: 'number' }, 'Partition'), h('th', null, 'Nodes'))),
        h('tbody', null, inputs.map(({ one, input }) => h('tr', null, h('td', { class: 'number' }, one.partition), h('td', null, input)))))),
    ],
    action: 'Move',
    submit: async () => {
      const replicas = Object.fromEntries(inputs.filter(({ one, input }) => nodes(input.value).join() !== one.replicas.join()).map(({ one, input }) => [one.partition, nodes(input.value)]));
      if (cancel.checked) for (const one of moving) replicas[one.partition] = null;
      const count = Object.keys(replicas).length;
      if (count === 0) throw new Error('Nothing is to be moved: give a partition other nodes.');
      await api(`topics/${name(known.name)}/reassignments`, { method: 'POST', body: { replicas } });
      toast(cancel.checked ? 'Called off' : `${count} ${count === 1 ? 'partition moves' : 'partitions move'}`);
      await load();
      location.hash = `#/topics/${name(known.name)}/partitions`;
    },
  });
}
