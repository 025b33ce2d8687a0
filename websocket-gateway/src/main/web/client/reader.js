// SPDX-License-Identifier: Apache-2.0
// The async iteration that subscriptions, tables, shares and presence have in common.

import { Observers } from './observers.js';

// Fallbacks for runtimes without `using`, which never look these symbols up.
/** @type {typeof Symbol.dispose} */
export const DISPOSE = /** @type {any} */ (Symbol.dispose ?? Symbol.for('Symbol.dispose'));
/** @type {typeof Symbol.asyncDispose} */
const ASYNC_DISPOSE = /** @type {any} */ (Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose'));

/** The pauses before a failed reader opens again. Without them, an observer that always retries would block the page or flood the node. */
const FIRST_REOPEN_MS = 50;
const MAX_REOPEN_MS = 5_000;

/**
 * @typedef {object} Link A reader's access to its client.
 * @property {number} id
 * @property {{ isOpen: boolean, roundTripMs: number, bufferedBytes: number }} connection
 * @property {(reader: Reader) => void} start
 * @property {(frameType: string) => void} stop
 * @property {() => number} renew takes a new id
 * @property {() => Link} another returns the link for a further reader
 * @property {import('./login.js').Login} login
 * @property {(frame: object) => void} send drops the frame without a connection
 * @property {(frame: object) => Promise<void>} ask
 * @property {(topic: string, route: string, body: object) => Promise<any>} request
 */

/** Starts at the first call of `next` or `subscribe`. A subclass supplies the values, the opening `frame()`, and `on(frame)` for the node's frames. */
export class Reader {
  isStarted = false;
  isDone = false;
  /** True if the reader was open when it came to this connection by a move. The application is not told that it opens again. */
  hasMoved = false;
  /** Why the reader has failed. @type {Error | undefined} */
  error;
  observers = new Observers(() => {
    this.#endPause();
    this.onUnobserved();
  });
  #retryMs = FIRST_REOPEN_MS;
  #retriedAt = 0;
  #retryTimer;
  #isPumping = false;
  #options;
  #link;
  #closingFrame;
  #waiting = [];
  #error = null;
  #abort = () => this.return();

  /**
   * @param {{ signal?: AbortSignal, onEvent?: (event: any) => void }} options
   * @param {Link} link
   */
  constructor(options, link, closingFrame = 'unsub') {
    this.id = link.id;
    this.#options = options;
    this.#link = link;
    this.#closingFrame = closingFrame;
    // A polyfill may define the symbol after this module has loaded.
    const { observable } = /** @type {any} */ (Symbol);
    if (observable) this[observable] = this['@@observable'];
  }

  /** Vue makes proxies only of plain objects, which it knows by this tag. A proxy would lack the private fields. */
  get [Symbol.toStringTag]() {
    return 'TailraceReader';
  }

  [Symbol.asyncIterator]() {
    return this;
  }

  '@@observable'() {
    return this;
  }

  /** Passes each value to a function or an observer, until the returned function is called. All of them get all values. */
  subscribe(listener) {
    const isFunction = typeof listener === 'function';
    // A function cannot receive an error, so it finds the failure in the reader's fields.
    if (!isFunction && this.isDone && this.error && this.observers.size === 0) this.#retry();
    this.start();
    const unsubscribe = this.observers.add(isFunction ? this.observerOf(listener) : listener, this.current(isFunction));
    this.onObserved();
    return unsubscribe;
  }

  /** Begins anew after a pause, as `retry` of RxJS expects of a new observer. */
  #retry() {
    this.reset();
    this.isDone = this.isStarted = this.hasMoved = false;
    this.error = undefined;
    this.#error = null;
    this.id = this.#link.renew();
    if (performance.now() - this.#retriedAt > 2 * MAX_REOPEN_MS) this.#retryMs = FIRST_REOPEN_MS;
    this.#retriedAt = performance.now();
    this.#retryTimer = setTimeout(() => {
      this.#endPause();
      this.start();
    }, this.#retryMs);
    this.#retryMs = Math.min(2 * this.#retryMs, MAX_REOPEN_MS);
  }

  #endPause() {
    clearTimeout(this.#retryTimer);
    this.#retryTimer = undefined;
  }

  /**
   * Returns the value with which an observer begins, if there is one.
   *
   * @param {boolean} isRequired true for a function, as a store of Svelte has a value from the start
   * @returns {any}
   */
  current(isRequired) {} // eslint-disable-line no-unused-vars

  /** @returns {import('./observers.js').Observer} */
  observerOf(listener) {
    return { next: listener };
  }

  onObserved() {
    if (!this.#isPumping) this.#pump();
  }

  onUnobserved() {
    this.return();
  }

  async #pump() {
    this.#isPumping = true;
    try {
      for await (const value of this) this.observers.next(value);
    } catch (failure) {
      this.error = failure;
    }
    this.#isPumping = false;
    this.observers.end(this.error);
  }

  /** @returns {Promise<IteratorResult<any>>} */
  next() {
    this.start();
    const value = this.take();
    if (value) return Promise.resolve({ value, done: false });
    if (this.#error) {
      const error = this.#error;
      this.#error = null;
      return Promise.reject(error);
    }
    if (this.isDone) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /** @returns {Promise<IteratorResult<any>>} */
  return(value) {
    this.end();
    return Promise.resolve({ value, done: true });
  }

  async [ASYNC_DISPOSE]() {
    await this.return();
  }

  /** True while the application waits for a value. */
  get isAwaited() {
    return this.#waiting.length > 0;
  }

  /** Runs before the reader opens. An error fails it. */
  prepare() {}

  /** Returns the next value, or undefined if there is none now. @returns {any} */
  take() {}

  /** Drops what the reader holds, because it is the data of a previous user. */
  discard() {}

  /** Forgets the values and the position of an attempt that has failed. */
  reset() {}

  /** Passes values to the waiting calls of `next`. */
  deliver() {
    while (this.isAwaited) {
      const value = this.take();
      if (!value) return;
      this.#waiting.shift().resolve({ value, done: false });
    }
  }

  emit(event) {
    if (event.type !== 'open' || !this.hasMoved) this.#options.onEvent?.(event);
  }

  onLost() {
    this.hasMoved = false;
    this.emit({ type: 'reconnecting' });
  }

  /** @param {Error} error */
  fail(error) {
    if (this.isDone) return;
    this.error = error;
    if (this.isAwaited) this.#waiting.shift().reject(error);
    else this.#error = error;
    this.end();
  }

  end() {
    if (this.isDone) return;
    this.isDone = true;
    this.#endPause();
    this.#options.signal?.removeEventListener('abort', this.#abort);
    if (this.isStarted) this.#link.stop(this.#closingFrame);
    for (const { resolve } of this.#waiting.splice(0)) resolve({ value: undefined, done: true });
  }

  /** Closes the reader at the node until the next `start`. That uses a new id, as frames for this one may be in flight. */
  suspend() {
    this.isStarted = false;
    this.#options.signal?.removeEventListener('abort', this.#abort);
    this.#link.stop(this.#closingFrame);
    this.id = this.#link.renew();
  }

  start() {
    if (this.isStarted || this.isDone || this.#retryTimer !== undefined) return;
    const { signal } = this.#options;
    if (signal?.aborted) return this.end();
    try {
      this.prepare();
    } catch (invalid) {
      return this.fail(invalid);
    }
    this.isStarted = true;
    signal?.addEventListener('abort', this.#abort);
    this.#link.start(this);
  }
}
