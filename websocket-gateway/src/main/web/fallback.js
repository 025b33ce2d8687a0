// SPDX-License-Identifier: Apache-2.0
// The connection of client.js where no WebSocket gets through. client.js loads this file only then.

import { OPEN_MS } from './client/timing.js';
import { EventSocket } from './fallback/event-socket.js';
import { BROKEN, PollingSocket, openPolling } from './fallback/polling-socket.js';

/** The first attempt to open a WebSocket again comes soon, as the server may only have been restarted. */
const FIRST_PAUSE_MS = 10_000;
const LONGEST_PAUSE_MS = 600_000;

/** The addresses at which long polling has worked. @type {Set<string>} */
const polled = new Set();

/** Looks like a WebSocket to client.js. It uses long polling if the node has it, and tries a WebSocket again from time to time. */
class FallbackSocket {
  /** @type {() => void} */
  onopen;
  /** @type {(message: { data: string }) => void} */
  onmessage;
  /** @type {(event: { code: number }) => void} */
  onclose;
  /** Called when a WebSocket gets through. @type {() => void} */
  onupgrade;
  #url;
  #WebSocket;
  #token;
  /** @type {PollingSocket | EventSocket | undefined} */
  #transport;
  #over = new AbortController();
  #leaving = false;
  #trial;
  #timer;
  #pauseMs = FIRST_PAUSE_MS;
  #retry = () => this.#tryWebSocket();

  constructor(url, WebSocket) {
    this.#url = url;
    this.#WebSocket = WebSocket;
    this.#open().catch(() => this.close());
  }

  get bufferedAmount() {
    return this.#transport?.bufferedAmount ?? 0;
  }

  /** @param {string} text */
  send(text) {
    if (text.startsWith('{"type":"hello"')) this.#token = JSON.parse(text).token;
    this.#transport.send(text);
  }

  close(code = BROKEN) {
    if (this.#over.signal.aborted) return;
    this.#over.abort();
    this.#transport?.close(code);
    clearTimeout(this.#timer);
    this.#trial?.close();
    globalThis.removeEventListener?.('online', this.#retry);
    queueMicrotask(() => this.onclose({ code }));
  }

  async #open() {
    const url = this.#url.replace(/^ws/, 'http');
    const secret = await openPolling(url, this.#over.signal).catch((failure) => {
      // To a page of another origin, the refusal of an older node looks like a network error.
      if (polled.has(url) || !(failure instanceof TypeError)) throw failure;
    });
    this.#over.signal.throwIfAborted();
    if (secret) polled.add(url);
    const owner = { onMessage: (data) => this.onmessage({ data }), close: (code) => this.close(code) };
    this.#transport = secret ? new PollingSocket(url, secret, owner) : new EventSocket(url, owner);
    globalThis.addEventListener?.('online', this.#retry);
    this.#wait();
    this.onopen();
  }

  #wait() {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#retry, this.#pauseMs);
    this.#timer.unref?.();
    this.#pauseMs = Math.min(LONGEST_PAUSE_MS, this.#pauseMs * 2);
  }

  #tryWebSocket() {
    if (this.#trial || this.#leaving) return;
    const trial = (this.#trial = new this.#WebSocket(this.#url, 'tailrace.v1.json'));
    const late = setTimeout(() => trial.close(), OPEN_MS);
    trial.onopen = () => trial.send(JSON.stringify({ type: 'hello', token: this.#token }));
    trial.onmessage = () => {
      this.#leaving = true; // frames pass in both directions
      trial.close(1000);
      this.#transport.drain(() => this.#over.signal.aborted || this.onupgrade());
    };
    trial.onerror = () => {};
    trial.onclose = () => {
      clearTimeout(late);
      this.#trial = undefined;
      if (!this.#leaving && !this.#over.signal.aborted) this.#wait();
    };
  }
}

// During an upgrade, client.js and this file can come from different releases, so this name stays.
export { FallbackSocket as EventSocket };
