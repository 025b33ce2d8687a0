// SPDX-License-Identifier: Apache-2.0
// Carries the frames of a WebSocket by long polling. One waiting request serves all subscriptions, and a proxy may buffer its response.

import { MOVED } from '../client/close-codes.js';

/** The close code of a WebSocket whose connection broke. */
export const BROKEN = 1006;

const POLL_WAIT_MS = 20_000;

/** By HTTP/1.1, all tabs share six connections to a server. So a hidden page holds no request, and polls at this interval. */
const HIDDEN_POLL_MS = 2_000;

const CLOSE_TIMEOUT_MS = 2_000;

/** Keeps a request with several frames below 1 MB, the default limit of nginx. */
const MAX_BATCH_CHARS = 256 << 10;

/** @typedef {{ onMessage(text: string): void, close(code?: number): void }} TransportOwner */

/**
 * Opens a connection, and resolves to its secret. Resolves to undefined if the node or its proxy lacks the route.
 *
 * @param {string} url
 * @param {AbortSignal} signal
 * @returns {Promise<string | undefined>}
 */
export async function openPolling(url, signal) {
  const response = await post(url, { op: 'open' }, { signal });
  const text = await response.text();
  if (response.status >= 500 || response.status === 429) throw new Error(`status ${response.status}`);
  return response.ok && text.startsWith('{') ? JSON.parse(text).connection : undefined;
}

export class PollingSocket {
  /** The length of the frames that the node has yet to take. */
  bufferedAmount = 0;
  #url;
  #secret;
  #owner;
  #requests = new AbortController();
  #isClosed = false;
  /** @type {string[]} */
  #unsent = [];
  #sends = 0;
  #lastSendAt = -Infinity;
  #maxBatchChars = MAX_BATCH_CHARS;
  #isWelcomed = false;
  /** Ends the pause of a hidden page. */
  #wake = () => {};
  /** The pong ends the waiting poll, so that the next one suits the page's visibility. */
  #onVisibilityChange = () => this.#isWelcomed && this.send('{"type":"ping"}');

  /**
   * @param {string} url
   * @param {string} secret
   * @param {TransportOwner} owner
   */
  constructor(url, secret, owner) {
    this.#url = url;
    this.#secret = secret;
    this.#owner = owner;
    globalThis.addEventListener?.('visibilitychange', this.#onVisibilityChange);
    this.#poll().catch(() => owner.close());
  }

  /** @param {string} text */
  send(text) {
    this.bufferedAmount += text.length;
    if (this.#unsent.push(text) === 1) this.#flush().catch(() => this.#owner.close());
  }

  /** The session continues on any other connection, so nothing has to finish first. @param {() => void} onDrained */
  drain(onDrained) {
    onDrained();
  }

  /** @param {number} code */
  close(code) {
    this.#isClosed = true;
    globalThis.removeEventListener?.('visibilitychange', this.#onVisibilityChange);
    this.#wake();
    const abort = () => this.#requests.abort();
    // The node takes an aborted poll for a broken connection, so the goodbye goes first.
    const op = { 1000: 'close', [MOVED]: 'moved' }[code];
    if (op) post(this.#url, { op }, { body: this.#secret, keepalive: true, signal: AbortSignal.timeout(CLOSE_TIMEOUT_MS) }).then(abort, abort);
    else abort();
  }

  async #poll() {
    for (let n = 0; !this.#isClosed; n++) {
      const waitMs = this.#waitMs();
      const { frames, close } = await jsonOf(await this.#post({ op: 'poll', n, waitMs }));
      for (const frame of frames) this.#receive(frame);
      if (close !== undefined) return this.#owner.close(close);
      if (frames.length === 0 && this.#waitMs() === 0 && !this.#isClosed) await this.#pause();
    }
  }

  /** A hidden page waits only for the response to what it has just sent. */
  #waitMs() {
    if (!globalThis.document?.hidden) return POLL_WAIT_MS;
    return Math.max(0, Math.round(this.#lastSendAt + HIDDEN_POLL_MS / 4 - performance.now()));
  }

  /** @returns {Promise<void>} */
  #pause() {
    return new Promise((resolve) => {
      this.#wake = resolve;
      setTimeout(resolve, HIDDEN_POLL_MS);
    });
  }

  #receive(frame) {
    if (this.#isClosed) return;
    if (frame.type === 'welcome') {
      this.#isWelcomed = true;
      this.#maxBatchChars = Math.min(this.#maxBatchChars, frame.limits.frameBytes / 3);
    }
    try {
      this.#owner.onMessage(JSON.stringify(frame));
    } catch (failure) {
      console.error(failure); // as with a WebSocket, an error in the application's listener ends no connection
    }
  }

  /** Runs while there are unsent frames. A frame stays in the queue until the node has taken it. */
  async #flush() {
    await null; // the frames of one turn go in one request
    while (this.#unsent.length > 0 && !this.#isClosed) {
      const batch = this.#nextBatch();
      const response = await this.#post({ op: 'send', n: this.#sends }, batch);
      const chars = batch.reduce((sum, it) => sum + it.length, 0);
      if (response.status !== 413) {
        if ((await jsonOf(response)).again) continue;
        this.#sends++;
      } else if (batch.length > 1) {
        this.#maxBatchChars = chars / 2;
        continue;
      } else {
        const { id, seq } = JSON.parse(batch[0]);
        this.#receive({ type: 'err', id, seq, code: 'too-large', retriable: false, text: 'the request is too long for the server or its proxy: status 413' });
      }
      this.#unsent.splice(0, batch.length);
      this.bufferedAmount -= chars;
      this.#lastSendAt = performance.now();
      this.#wake();
    }
  }

  #nextBatch() {
    let chars = 0;
    const end = this.#unsent.findIndex((it) => (chars += it.length + 1) > this.#maxBatchChars);
    return this.#unsent.slice(0, end < 0 ? undefined : Math.max(1, end));
  }

  /** @param {string[]} frames */
  #post(query, frames = []) {
    return post(this.#url, query, { body: [this.#secret, ...frames].join('\n'), signal: this.#requests.signal });
  }
}

/**
 * The request has no headers of its own, so a page of another origin needs no preflight.
 *
 * @param {string} url
 * @param {Record<string, any>} query
 * @param {RequestInit} request
 */
function post(url, query, request) {
  return fetch(`${url}${url.includes('?') ? '&' : '?'}${new URLSearchParams(query)}`, { method: 'POST', ...request });
}

/** @param {Response} response */
function jsonOf(response) {
  if (!response.ok) throw new Error(`status ${response.status}`);
  return response.json();
}
