// SPDX-License-Identifier: Apache-2.0
// Passes the readers of a moving client from its old connection to the new one.

import { MOVED } from './close-codes.js';

const HANDOFF_CHECK_MS = 50;

/** The old connection stays open for this long after the new one is live, for the signals that are on their way. */
const LINGER_MS = 500;

const CLOSE_WAIT_MS = 1_000;

/**
 * @typedef {object} HandoffOwner
 * @property {(reader: any) => void} open opens the reader on the new connection
 * @property {(reader: any) => boolean} isOpening true while a node has yet to respond to the reader
 * @property {() => boolean} awaitsResponse true while the old connection has a request in flight
 * @property {(frame: any) => void} onFrame
 * @property {() => void} onEnd
 */

/**
 * A reader uses one connection at a time, and continues on the new one behind the last frame of the old one. Members of groups, which have
 * `finish`, come last: they finish their work, leave their groups as the old connection closes, and join again.
 */
export class Handoff {
  #socket;
  #owner;
  #readers;
  /** The readers that still use the old connection, by id. */
  #staying;
  #startedAt = performance.now();
  #withinMs;
  #liveAt = Infinity;
  #closedAt = Infinity;
  #isFinished = false;
  #timer;

  /**
   * @param {any} socket the old connection
   * @param {any[]} readers
   * @param {number} withinMs
   * @param {HandoffOwner} owner
   */
  constructor(socket, readers, withinMs, owner) {
    this.#socket = socket;
    this.#readers = readers;
    this.#staying = new Map(readers.map((it) => [it.id, it]));
    this.#withinMs = withinMs;
    this.#owner = owner;
  }

  start() {
    this.#socket.onmessage = (message) => this.#isOpen && this.#owner.onFrame(JSON.parse(message.data));
    this.#socket.onclose = () => this.#end();
    this.#socket.onupgrade = () => {};
    this.#timer = setInterval(() => this.#advance(), HANDOFF_CHECK_MS);
    this.#advance();
  }

  /** Returns true while a reader uses the old connection. @param {number} id */
  has(id) {
    return this.#staying.has(id);
  }

  /** Takes note that a reader has opened on the new connection, or has ended. @param {number} id */
  release(id) {
    this.#staying.delete(id);
  }

  /** @param {object} frame */
  send(frame) {
    if (this.#isOpen) this.#socket.send(JSON.stringify(frame));
  }

  /** Closes the old connection, and leaves the remaining readers to the caller. */
  cancel() {
    clearInterval(this.#timer);
    this.#socket.onclose = () => {};
    this.#close();
  }

  get #isOpen() {
    return this.#closedAt === Infinity;
  }

  #advance() {
    const now = performance.now();
    if (!this.#isOpen) return void (now - this.#closedAt >= CLOSE_WAIT_MS && this.#end());
    // A reader without a response has no position yet, so "latest" would begin later at the new node.
    for (const reader of this.#staying.values()) if (!reader.isDone && !reader.finish && !this.#owner.isOpening(reader)) this.#owner.open(reader);
    const elapsedMs = now - this.#startedAt;
    if (elapsedMs >= this.#withinMs) return this.#end();
    const isLate = elapsedMs >= this.#withinMs / 2;
    if (isLate || this.#readers.every((it) => it.isDone || !this.#owner.isOpening(it))) this.#liveAt = Math.min(this.#liveAt, now);
    if (now - this.#liveAt < LINGER_MS) return;
    const working = [...this.#staying.values()].filter((it) => !it.isDone && !it.finish?.(isLate));
    this.#isFinished = working.length === 0 && !this.#owner.awaitsResponse();
    if (this.#isFinished) this.#close();
  }

  #close() {
    if (!this.#isOpen) return;
    this.#closedAt = performance.now();
    this.#socket.close(MOVED);
  }

  #end() {
    this.cancel();
    const rest = [...this.#staying.values()].filter((it) => !it.isDone);
    for (const reader of rest) this.#owner.open(reader);
    this.#owner.onEnd();
    if (!this.#isFinished) for (const reader of rest) reader.onLost();
  }
}
