// SPDX-License-Identifier: Apache-2.0
import { answering } from './answering.js';
import { api, name } from './api.js';
import { backupCard } from './backup.js';
import { chart, meter } from './charts.js';
import { badge, button, copy, scrolls, tile } from './controls.js';
import { h, put, refresh } from './dom.js';
import { count, duration, minute, plural, short, size } from './format.js';
import { whyBehind } from './groups.js';
import { problemsCard, timelineCard } from './health.js';
import { mirrorCard } from './mirror.js';
import { may, mayCreateTopics } from './permissions.js';
import { tieringCard } from './tiering.js';

/** By state of a node that takes part in scaling. */
const SCALING = { joining: 'receives its share', leaving: 'is emptied', lost: 'is replaced' };

/** Groups that fall behind of which the reason is shown here; the list has them all. */
const REASONS = 3;

export async function overview(page) {
  page.trail(['Overview']);
  const tiles = h('div', { class: 'tiles overview' });
  const late = h('div');
  const largest = h('tbody');
  const topics = h('section', { class: 'card' }, h('header', null, h('h2', null, 'Largest topics'), h('a', { href: '#/topics' }, 'All topics')),
    h('div', { class: 'table-frame' }, h('table', null, largest)));
  const nodes = may('describe') ? nodeParts(topics) : null;
  // The tiles are drawn from what came last, as their requests run at different times.
  let cluster = null;
  let pages = null;
  let found = null;
  let groups = null;
  let states = new Map();
  const problems = nodes && problemsCard(page, (status) => {
    states = new Map(status.nodes.map((one) => [one.node, one.state]));
    if (cluster) nodes.draw(cluster, states);
    draw();
  });
  put(page.main, h('h1', { class: 'unseen' }, 'Overview'), tiles, problems, late, mirrorCard(page), nodes ? nodes.elements : topics, may('describe-configs') && backupCard(page), may('describe-configs') && tieringCard(page), nodes && timelineCard(page));

  function draw() {
    refresh(tiles,
      cluster ? nodeTiles(cluster, pages, states) : found && !nodes && tile('Topics', short(found.total), 'that you may see'),
      groups && (groups.behind > 0
        ? tile('Groups', short(groups.total), h('a', { href: '#/groups' }, groups.behind === 1 ? '1 falls behind' : `${groups.behind} fall behind`), 'warn')
        : tile('Groups', short(groups.total), groups.total === 0 ? 'none yet' : 'none falls behind')));
  }

  if (nodes) {
    page.every(2_000, async () => {
      cluster = await api('cluster', { signal: page.signal });
      nodes.draw(cluster, states);
      draw();
    });
    // A node that hangs delays the request above.
    page.every(2_000, async () => {
      await api('traffic', { query: { points: 152 }, signal: page.signal });
      nodes.drawTraffic();
      draw();
    });
    page.every(5_000, async () => {
      pages = await api('pages', { signal: page.signal });
      draw();
    });
  }
  page.every(5_000, async () => {
    [found, groups] = await Promise.all([
      api('topics', { query: { sort: 'bytes', descending: true, size: 6 }, signal: page.signal }),
      api('groups', { query: { sort: 'urgency', size: REASONS }, signal: page.signal }),
    ]);
    draw();
    refresh(late, groups.behind > 0 && h('section', { class: 'card' }, h('header', null, h('h2', null, 'Falling behind'), h('a', { href: '#/groups' }, 'All groups')),
      groups.items.filter((one) => one.fallsBehind).map((one) => h('p', { class: 'why' }, h('a', { class: 'name', href: `#/groups/${name(one.group)}` }, one.group), ' is ', duration(one.behindMs), ' behind. ', whyBehind(one)))));
    refresh(largest, found.items.length === 0 ? h('tr', null, h('td', { class: 'muted' }, 'None yet')) : found.items.map((one) => h('tr', null,
      h('td', null, h('a', { href: `#/topics/${name(one.name)}`, class: 'name' }, one.name)),
      h('td', { class: 'number muted' }, short(one.records), ` ${plural(one.records, 'record')}`),
      h('td', { class: 'number' }, size(one.bytes)))));
  });
}

/** The parts of the page for users that may describe the cluster. */
function nodeParts(topics) {
  const bytes = chart({
    title: 'Kafka clients, bytes per second',
    format: (value) => `${size(value)}/s`,
    series: [
      { name: 'in', tone: 'one', value: (point) => point[1] },
      { name: 'out', tone: 'two', value: (point) => point[2] },
    ],
  });
  const requests = chart({
    title: 'Requests per second',
    format: (value) => count(Math.round(value)),
    series: [{ name: 'requests', tone: 'three', value: (point) => point[3] }],
  });
  const brokers = h('tbody');
  const moves = h('div');
  const crossing = h('div');
  const disks = h('div', { class: 'disks' });
  const start = h('div');
  const whose = h('p', { class: 'why muted' });
  const elements = [
    start,
    whose,
    h('div', { class: 'halves' }, bytes.element, requests.element),
    h('section', { class: 'card' }, h('header', null, h('h2', null, 'Brokers')),
      scrolls('Brokers', h('table', null,
        h('thead', null, h('tr', null, h('th', null, 'Node'), h('th', { class: 'minor' }, 'Address'), h('th', { class: 'number' }, 'Leads'), h('th', { class: 'number minor' }, 'In sync'), h('th', { class: 'number minor' }, 'Stored'), h('th', { class: 'minor' }, 'Rack'), h('th', null, 'State'))),
        brokers)),
      moves),
    crossing,
    h('div', { class: 'halves' }, h('section', { class: 'card' }, h('header', null, h('h2', null, 'Disks')), disks), topics),
  ];

  function drawTraffic() {
    const { node, points, crossRack } = shownTraffic();
    refresh(crossing, crossRack && crossRackCard(node, crossRack));
    bytes.draw(points);
    requests.draw(points);
    refresh(whose, answering().length > 1 && `Several nodes answer at this address. The charts show node ${node}.`);
  }

  function draw(cluster, states) {
    const isBalanced = answering().length > 1;
    refresh(brokers, cluster.brokers.map((one) => h('tr', null,
      h('td', null, h('b', null, one.id), ' ', one.controller && badge('controller', 'accent'), ' ', one.id === cluster.node && !isBalanced && badge('this node'), ' ', one.stateless && badge('no data')),
      h('td', { class: 'mono minor' }, one.listeners.filter((at) => at.name !== 'WEBSOCKET').map((at) => `${at.host || location.hostname}:${at.port}`).join(', ') || '–'),
      h('td', { class: 'number' }, short(one.leaders)),
      h('td', { class: 'number minor' }, short(one.inSync), h('span', { class: 'muted' }, ` of ${short(one.replicas)}`)),
      h('td', { class: 'number minor' }, one.bytes === null ? '–' : size(one.bytes)),
      h('td', { class: 'minor' }, one.rack ?? h('span', { class: 'muted' }, 'none')),
      h('td', null, one.fenced ? badge(one.awaySince ? `away since ${minute(one.awaySince)}` : 'away', 'bad') : stateBadge(one, states),
        ' ', SCALING[one.scaling] && badge(SCALING[one.scaling], 'accent')))));
    refresh(moves, cluster.moves && movesLeft(cluster.moves));
    refresh(disks, cluster.directories.map((one) => h('div', { class: `disk ${one.away ? 'away' : ''}` },
      h('div', null, h('span', { class: 'mono path' }, cluster.brokers.length > 1 && h('b', null, `node ${one.node} `), one.path), one.online ? h('span', { class: 'muted' }, `${size(one.usableBytes)} free of ${size(one.totalBytes)}`) : badge(one.away ? 'away' : 'offline', 'bad')),
      one.online && meter(`Used of ${one.path}`, 1 - one.usableBytes / one.totalBytes),
      h('small', { class: 'muted' }, one.away ? `${size(one.bytes)} in logs when it was last seen` : `${size(one.bytes)} of it in logs`))));
    if (cluster.topics === 0 || (start.childElementCount > 0 && cluster.topics <= 1)) refresh(start, welcome(cluster));
    else refresh(start);
  }

  return { elements, draw, drawTraffic };
}

/** Returns the state of a node that is not fenced, if the status shows that it is sick. */
function sickness(broker, states) {
  const state = states.get(broker.id);
  // The two responses differ in age, and the list of brokers says which are fenced.
  return ['up', 'down', 'stopped'].includes(state) ? undefined : state;
}

function stateBadge(broker, states) {
  const state = sickness(broker, states);
  if (state) return badge(state, 'warn');
  return broker.reached ? badge('in service', 'good') : badge('not reached', 'warn');
}

/** The bytes that one node has exchanged with other racks, by cause. */
function crossRackCard(node, causes) {
  return h('section', { class: 'card' }, h('header', null, h('h2', null, `Between node ${node} and other racks`)),
    scrolls('Traffic between racks', h('table', null,
      h('thead', null, h('tr', null, h('th', null, 'Cause'), h('th', { class: 'number' }, 'Now'), h('th', { class: 'number' }, 'Since the start'))),
      h('tbody', null, causes.map((one) => h('tr', null,
        h('td', null, one.cause),
        h('td', { class: 'number' }, `${size(one.bytesPerSecond)}/s`),
        h('td', { class: 'number' }, size(one.bytes))))))));
}

/** What is left of the moves between nodes, in a sentence. */
function movesLeft({ replicas, bytes, secondsLeft, missingBytes, slowCopies }) {
  return h('p', { class: 'why', role: 'status' },
    short(replicas), ` ${plural(replicas, 'replica')} (${size(bytes)}) still to move`,
    secondsLeft !== null && `, about ${duration(secondsLeft * 1_000)} left`, '.',
    missingBytes > 0 && [' ', badge(`${size(missingBytes)} of disk space are missing`, 'bad')],
    slowCopies > 0 && [' ', badge(slowCopies === 1 ? '1 copy is slower than the producers' : `${slowCopies} copies are slower than the producers`, 'warn')]);
}

/** Returns the traffic of one node, which stays the same while a load balancer takes turns. */
function shownTraffic() {
  return answering().find((it) => it.traffic)?.traffic ?? { points: [] };
}

function nodeTiles(cluster, pages, states) {
  const last = shownTraffic().points.at(-1);
  const { node, startedMs } = answering().find((it) => it.cluster)?.cluster ?? cluster;
  const online = cluster.brokers.filter((one) => !one.fenced && !sickness(one, states)).length;
  return [
    tile('Brokers', online, online === cluster.brokers.length ? 'all in service' : `of ${cluster.brokers.length}`, online < cluster.brokers.length && 'bad'),
    tile('Topics', short(cluster.topics - cluster.internalTopics), [short(cluster.partitions), ` ${plural(cluster.partitions, 'partition')}`]),
    tile('Replication',
      cluster.offlinePartitions ? short(cluster.offlinePartitions) : cluster.underReplicatedPartitions ? short(cluster.underReplicatedPartitions) : 'In sync',
      cluster.offlinePartitions + cluster.underReplicatedPartitions > 0 ? h('a', { href: '#/topics?troubled=true&internal=true' }, cluster.offlinePartitions ? 'partitions without a leader' : 'partitions under-replicated') : 'all replicas',
      cluster.offlinePartitions ? 'bad' : cluster.underReplicatedPartitions ? 'warn' : 'good'),
    tile('Stored', size(cluster.bytes), cluster.brokers.length > 1 ? 'in the logs of all nodes' : 'in logs'),
    tile('Connections', last ? short(last[4]) : '–', 'Kafka clients now'),
    tile('Browsers', pages ? short(pages.connections) : '–', h('a', { href: '#/pages' }, pages?.unreached.length > 0 ? 'on some nodes' : 'connected now')),
    tile('Up', duration(Date.now() - startedMs), `node ${node}`),
  ];
}

function welcome(cluster) {
  const at = cluster.brokers.flatMap((one) => one.listeners)[0];
  const address = `${at?.host || location.hostname}:${at?.port ?? 9092}`;
  const lines = [
    `bin/kafka-topics.sh --bootstrap-server ${address} --create --topic greetings`,
    `bin/kafka-console-producer.sh --bootstrap-server ${address} --topic greetings`,
  ];
  return h('section', { class: 'card welcome' },
    h('h2', null, 'No topics yet'),
    h('p', { class: 'muted' }, mayCreateTopics() ? 'Create one here, or point any Kafka client at ' : 'Point any Kafka client at ', h('b', { class: 'mono' }, address), ':'),
    lines.map((line) => h('div', { class: 'command' }, h('code', null, line), button('', { name: 'copy', kind: 'quiet', 'aria-label': 'Copy', onclick: () => copy(line) }))),
    mayCreateTopics() && h('a', { class: 'button primary', href: '#/topics?create' }, 'Create a topic'));
}
