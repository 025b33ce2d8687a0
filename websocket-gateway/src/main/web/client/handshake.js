// SPDX-License-Identifier: Apache-2.0
// The frames "hello" and "welcome", with which a connection logs in and renews its token.

import { TOKEN_MS, backoffMs } from './timing.js';

/** The token is renewed when a tenth of its lifetime is left, but at most this long before it expires. */
const RENEWAL_MS = 60_000;

/** How often a client that was admitted before retries if it gets no valid token. With the backoff, that takes about a minute. */
const TOKEN_RETRIES = 10;

export class Handshake {
  /** The token that the server accepted last. */
  acceptedToken;
  #login;
  #connection;
  #onLoginEnded;
  #tokenRetries = 0;
  #renewal;
  /** The "hello" in flight, with its token and the functions that settle it. */
  #greeting;
  /** The renewal that waits for that "hello". */
  #nextRenewal;

  /**
   * @param {import('./login.js').Login} login
   * @param {{ isOpen: boolean, send(frame: object): void }} connection
   * @param {(failure: any) => void} onLoginEnded called if a scheduled renewal fails for good
   */
  constructor(login, connection, onLoginEnded) {
    this.#login = login;
    this.#connection = connection;
    this.#onLoginEnded = onLoginEnded;
  }

  /**
   * Sends "hello" with a new token. Resolves on "welcome", or when the connection breaks, as the next one gets a new token. Rejects if the token
   * function throws, or the server rejects the token.
   */
  hello(fields, onSent = () => {}) {
    const greeting = (this.#greeting = {});
    greeting.done = new Promise((resolve, reject) => Object.assign(greeting, { resolve, reject }));
    this.#firstToken(greeting).then((token) => {
      if (this.#greeting !== greeting) return;
      if (this.#connection.isOpen && !token) return this.#greeted();
      greeting.token = token || undefined;
      this.#connection.send({ type: 'hello', ...fields, token: greeting.token });
      onSent();
    }).catch((failure) => this.#greeting === greeting && this.#greeted(failure ?? new Error('the token function failed')));
    return greeting.done;
  }

  /** True while a "hello" is in flight. */
  get isBusy() {
    return this.#greeting !== undefined;
  }

  onWelcome(frame) {
    const leftMs = frame.expiresInMs ?? frame.expires - Date.now(); // the page's clock can be wrong
    this.#renewIn(Math.max(0, leftMs - Math.min(RENEWAL_MS, leftMs / 10)));
    this.acceptedToken = this.#greeting?.token;
    this.#tokenRetries = TOKEN_RETRIES;
    this.#greeted();
  }

  /** Settles the "hello" in flight, and cancels the renewal. */
  onDisconnect(failure) {
    clearTimeout(this.#renewal);
    this.#renewal = undefined;
    this.#greeted(failure);
  }

  /** Replaces the connection's token. A "hello" in flight may have an outdated one, so callers wait for it and then share one renewal. */
  renew() {
    return (this.#nextRenewal ??= (async () => {
      do await this.#greeting?.done.catch(() => {}); // its caller handles the failure
      while (this.#greeting);
      this.#nextRenewal = undefined;
      if (this.#connection.isOpen) await this.hello({});
    })());
  }

  /** Decides on an error of the token function by its `retriable`. `fetch` throws a TypeError without a network, and the other two at a time limit. */
  retriesFailure(failure) {
    return failure.retriable ?? (failure instanceof TypeError || failure.name === 'TimeoutError' || failure.name === 'AbortError' || this.#tokenRetries-- > 0);
  }

  /** A token that once worked is replaced. The function can also return a bad one for a while, such as the error page of a backend. */
  retriesRejection() {
    return this.#login.isRenewable && (this.#connection.isOpen || (this.#greeting?.token !== this.acceptedToken && this.#tokenRetries-- > 0));
  }

  endRetries() {
    this.#tokenRetries = 0;
  }

  /** Calls the token function until a call settles or the greeting ends. Earlier calls still count, so a slow function works too. */
  #firstToken(greeting) {
    return new Promise((resolve, reject) => {
      const call = () => {
        greeting.timer = setTimeout(() => this.#greeting === greeting && call(), TOKEN_MS);
        this.#login.token().then(resolve, reject);
      };
      call();
    }).finally(() => clearTimeout(greeting.timer));
  }

  #greeted(failure) {
    const greeting = this.#greeting;
    clearTimeout(greeting?.timer);
    this.#greeting = undefined;
    if (failure === undefined) greeting?.resolve();
    else greeting?.reject(failure);
  }

  /** Schedules the renewal of the token, as the connection stays open only if a new one arrives in time. */
  #renewIn(delayMs, attempt = 0) {
    clearTimeout(this.#renewal);
    if (Number.isNaN(delayMs) || !this.#login.isRenewable) return;
    const renewal = setTimeout(() => {
      this.renew().catch((failure) => {
        if (this.#renewal !== renewal) return;
        if (failure.retriable === false) this.#onLoginEnded(failure);
        else this.#renewIn(backoffMs(attempt), attempt + 1); // the old token is still valid
      });
    }, delayMs);
    this.#renewal = renewal;
    this.#renewal.unref?.();
  }
}
