// SPDX-License-Identifier: Apache-2.0
// The options of a rollout's pages, their backend, and their findings.

import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { WebSocket } from 'ws';
import { connect } from '../../../main/web/client.js';

export const OPTIONS = parseArgs({
  options: {
    url: { type: 'string' },
    pages: { type: 'string', default: '60' },
    /** The records that all pages together write in a second. */
    rate: { type: 'string', default: '60' },
    /** NAME:PASSWORD of the backend. Without it, pages have no tokens. */
    login: { type: 'string' },
  },
}).values;

export const LOGIN = OPTIONS.login ? { authorization: `Basic ${btoa(OPTIONS.login)}` } : {};
export const problems = [];
export const counts = {};

export function count(name) {
  counts[name] = (counts[name] ?? 0) + 1;
}

/** Records an event that a rollout must not cause. */
export function disruption(name, detail) {
  count(name);
  problems.push(`${name}: ${detail}`);
}

export function inBackground(name, task) {
  task().catch((failure) => problems.push(`${name}: ${failure.code} ${failure.message}`));
}

/** Waits until `missing` returns an empty list. */
export async function settle(missing) {
  for (let turn = 0; missing().length > 0 && problems.length === 0; turn++) {
    if (turn === 1200) problems.push(...missing());
    await sleep(100);
  }
}

/** The backend has few connections. A node hashes the password for each request that arrives while it has no cached result. */
const backendQueues = Array(8).fill(Promise.resolve());

function tokenFor(name, grants) {
  const token = backendQueues.shift().then(() => requestToken(name, grants));
  backendQueues.push(token.catch(() => {})); // the caller gets the failure
  return token;
}

async function requestToken(name, grants) {
  const request = { method: 'POST', headers: { ...LOGIN, 'content-type': 'application/json' }, body: JSON.stringify({ name, grants, seconds: 3600 }) };
  const response = await fetch(`${OPTIONS.url}/v1/tokens`, request);
  if (!response.ok) throw Object.assign(new Error(await response.text()), { retriable: true });
  return (await response.json()).token;
}

class BlockedSocket {
  constructor() {
    queueMicrotask(() => this.onclose({ code: 1006 }));
  }

  close() {}
}

class CountedSocket extends WebSocket {
  constructor(url, protocol) {
    super(url, protocol, { perMessageDeflate: false });
    count('sockets');
  }

  close(code) {
    if (code === 4000 && this.readyState === WebSocket.OPEN) count('moves');
    super.close(code);
  }
}

export function open(name, grants, { polls = false } = {}) {
  const options = { WebSocket: polls ? BlockedSocket : CountedSocket, token: OPTIONS.login && (() => tokenFor(name, grants)) };
  const client = connect(`${OPTIONS.url}/v1/socket`, options);
  let wasConnected = false;
  client.onState((state) => {
    wasConnected ||= state === 'connected';
    if (state !== 'reconnecting' || !wasConnected) return;
    // A poll can also break in the proxy.
    if (polls) count('reconnects of polling pages');
    else disruption('reconnects', name);
  });
  return client;
}
