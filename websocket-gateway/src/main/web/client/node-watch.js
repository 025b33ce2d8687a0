// SPDX-License-Identifier: Apache-2.0
// A second opinion on a silent node.

import { HEAD_START_MS, MAX_BACKOFF_MS } from './timing.js';

/**
 * Asks other nodes whether the cluster has fenced a silent node. Silence alone proves nothing, as the link may be slow or the page throttled.
 *
 * It has one connection at a time. That may lead to the silent node too, or to one with old metadata, so it is replaced at growing intervals.
 */
export class NodeWatch {
  #node;
  #urls;
  #WebSocket;
  #onFenced;
  #socket;
  #sockets = 0;
  #replaceAt = -Infinity;
  #isWaiting = false;
  #token;

  /** `onFenced` gets the URL that has responded, and the time that its first response took. */
  constructor(node, urls, WebSocket, onFenced) {
    this.#node = node;
    this.#urls = urls;
    this.#WebSocket = WebSocket;
    this.#onFenced = onFenced;
  }

  poll(token) {
    this.#token = token;
    if (performance.now() >= this.#replaceAt) this.#connect();
    else if (!this.#isWaiting) this.#ask();
  }

  close() {
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.close(1000);
  }

  #connect() {
    this.close();
    const begin = performance.now();
    const url = this.#urls[this.#sockets % this.#urls.length];
    this.#replaceAt = begin + Math.min(MAX_BACKOFF_MS, HEAD_START_MS * 2 ** this.#sockets++);
    this.#isWaiting = true;
    const socket = (this.#socket = new this.#WebSocket(url, 'tailrace.v1.json'));
    let tookMs;
    socket.onopen = () => this.#socket === socket && this.#ask();
    socket.onmessage = (message) => {
      const { type, liveNodes } = JSON.parse(message.data);
      if (this.#socket !== socket || type !== 'welcome') return;
      this.#isWaiting = false;
      tookMs ??= performance.now() - begin;
      if (liveNodes && !liveNodes.includes(this.#node)) this.#onFenced(url, tookMs);
    };
    socket.onerror = socket.onclose = () => this.#socket === socket && (this.#isWaiting = true); // until it is replaced
  }

  /** The "hello" names no session, which would move to this connection. */
  #ask() {
    this.#isWaiting = true;
    this.#socket.send(JSON.stringify({ type: 'hello', token: this.#token }));
  }
}
