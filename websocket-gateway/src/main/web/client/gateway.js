// SPDX-License-Identifier: Apache-2.0
// The object that `connect` returns. It joins the parts of a client.

import { Connection } from './connection.js';
import { bytes, jsonToEncode } from './encoding.js';
import { TailraceError, closed, unwritable } from './errors.js';
import { GroupMember } from './group-member.js';
import { HttpClient } from './http.js';
import { Listeners } from './listeners.js';
import { Login } from './login.js';
import { check } from './options.js';
import { Presence } from './presence.js';
import { Publisher } from './publisher.js';
import { query } from './query.js';
import { DISPOSE } from './reader.js';
import { Readers } from './readers.js';
import { Received } from './record.js';
import { Requests } from './requests.js';
import { Share } from './share.js';
import { Streams } from './stream.js';
import { Subscription } from './subscription.js';
import { Table } from './table.js';

/** `get` sends a longer key as Base64, which is shorter than escaped text in most scripts. Proxies limit the length of an address. */
const MAX_TEXT_KEY_CHARS = 500;

/** The node looks for other forms of a key only if it comes as text. */
const MAX_JSON_KEY_CHARS = 1200;

export class Tailrace {
  #login;
  /** @type {Connection} */
  #connection;
  /** @type {Publisher} */
  #publisher;
  /** @type {Readers} */
  #readers;
  /** @type {Requests} */
  #requests;
  #http;
  #streams;
  /** @type {Listeners<{ type: 'user-changed' | 'logged-out' | 'refreshed' }>} */
  #loginListeners = new Listeners();
  #nextId = 1;
  /** True from a rejected login until the next one. */
  #wasRejected = false;

  /**
   * @param {import('./addresses.js').Addresses} addresses
   * @param {import('./connection.js').Transports} transports
   * @param {import('./login.js').TokenSource} token
   * @param {string | undefined} name
   */
  constructor(addresses, transports, token, name) {
    this.#login = new Login(token, (error) => this.#onUserLeft(error));
    this.#connection = new Connection(addresses, transports, this.#login, {
      load: () => ({
        isBusy: this.#publisher.isBusy || this.#readers.isBusy || this.#requests.isBusy,
        awaitsResponse: this.#publisher.isBusy || this.#readers.awaitsResponse || this.#requests.isBusy,
        bytesInFlight: this.#publisher.bytesInFlight,
      }),
      hello: () => ({ ...this.#publisher.hello(), name, canMove: true }),
      onOpen: (welcome) => {
        this.#readers.resume();
        this.#publisher.resume(welcome);
        this.#requests.resume();
        if (this.#wasRejected) this.#onRefreshed();
      },
      onFrame: (frame) => this.#publisher.on(frame) || this.#readers.on(frame),
      publisher: () => this.#publisher,
      onMoving: (withinMs) => this.#readers.onMoving(withinMs),
      onMoved: (welcome, oldSocket, overlapMs) => {
        this.#publisher.resume(welcome);
        return this.#readers.moveFrom(oldSocket, overlapMs);
      },
      onLost: () => this.#readers.onLost(),
      onFailed: (error) => {
        this.#wasRejected = true;
        this.#failAll(error);
      },
    });
    this.#publisher = new Publisher(this.#connection);
    this.#readers = new Readers(this.#connection, this.#login);
    this.#requests = new Requests(this, this.#connection, () => this.#refusal());
    this.#http = new HttpClient(addresses, this.#login);
    this.#streams = new Streams(this.#http, this.#login);
  }

  /** Keeps Vue from making a proxy, as in `Reader`. */
  get [Symbol.toStringTag]() {
    return 'Tailrace';
  }

  get state() {
    return this.#connection.state;
  }

  /** Calls the listener after each change of `state`, until the returned function is called. */
  onState(listener) {
    return this.#connection.stateListeners.add(listener);
  }

  /** Calls the listener after a change of user, a logout and a new login, until the returned function is called. */
  onLogin(listener) {
    return this.#loginListeners.add(listener);
  }

  /** Passes a new token to the server: the given one, or else the next one of the token function. */
  async refreshToken(token = this.#login.source) {
    if (this.state === 'closed') throw closed();
    // A page that logs in by a cookie has no token.
    if (!token && this.state !== 'failed') throw new TailraceError('unsupported', false, 'there is no token: pass one, or a function that gets one');
    this.#login.replace(token);
    if (this.state === 'failed') this.#connection.disconnect('idle');
    // A change of user that is found only later would fail the new user's first calls.
    if (!this.#connection.isOpen) await this.#login.identify();
    await this.#connection.renewToken();
    this.#onRefreshed();
  }

  /** Ends all calls of the current user, and rejects further ones until `refreshToken`. */
  logout() {
    if (this.state !== 'closed') this.#login.logout();
  }

  /** Resolves to the newest record of a key, or to null if there is none. */
  async get(topic, key) {
    let encoded = jsonToEncode(key);
    if (encoded === null) throw unwritable("name the key: get(topic, 'mira')");
    const maxChars = typeof key === 'string' ? MAX_TEXT_KEY_CHARS : MAX_JSON_KEY_CHARS;
    if (typeof encoded === 'string' && encoded.length > maxChars && /[^\w.-]/.test(encoded)) encoded = bytes(new TextEncoder().encode(encoded));
    const query = new URLSearchParams(typeof encoded === 'string' ? { key: encoded } : { keyBase64: encoded.base64 });
    const { record } = await this.#http.request(topic, `value?${query}`);
    return record ? new Received(record, record.partition) : null;
  }

  /** Returns a durable stream of JSON messages: one key of a topic with `durable.streams.enable=true`. */
  stream(topic, name) {
    return this.#streams.open(topic, name);
  }

  /** Returns a topic's records for `for await`. Taking records grants credit for more, so the server sends no faster than the application reads. */
  subscribe(topic, options = {}) {
    return new (options.group ? GroupMember : Subscription)(topic, options, this.#link());
  }

  /** Returns the newest record of each key: `for await` gives all rows, and again when they change. */
  table(topic, options = {}) {
    return new Table(topic, options, this.#link());
  }

  /** Resolves to the rows that a table with these options would begin with. It needs no socket. */
  query(topic, options = {}) {
    return query(this.#http, topic, options);
  }

  /**
   * Joins a share group, and returns records that are locked for this client until it acknowledges them. Records that are unacknowledged at a
   * timeout or a disconnect are delivered again, here or to another member.
   */
  share(topic, options) {
    return new Share(topic, options ?? {}, this.#link());
  }

  /**
   * The members of a topic, or of one key: `for await` gives the whole list, and again when it changes. With `data`, this client is a member until it ends.
   */
  presence(topic, options = {}) {
    return new Presence(topic, options, this.#link(), (own) => this.subscribe(topic, own));
  }

  /**
   * Writes a record; resolves to its partition and offset when it is on disk on all in-sync replicas. If the connection breaks before the
   * answer, it is sent again and written once, also by another server, or one that was killed and restarted. An error with code "unknown" means
   * that it may or may not have been written; the caller decides what to do.
   *
   * @param {string} topic
   * @param {unknown} value
   * @param {any} options
   * @returns {Promise<{ partition: number, offset?: number }>}
   */
  publish(topic, value, options = {}) {
    return new Promise((resolve, reject) => {
      check('publish', options);
      const refusal = this.#refusal();
      if (refusal) reject(refusal);
      else this.#publisher.publish(this.#nextId++, topic, value, options, { resolve, reject });
    });
  }

  /** Writes a record, and resolves to the answer of the service that handles it. The promise has the request's `id`. */
  request(topic, value, options = {}) {
    return this.#requests.request(topic, value, options);
  }

  /** Resolves to the answer to an earlier request, and sends nothing. */
  answer(topic, id, options = {}) {
    return this.#requests.answer(topic, id, options);
  }

  /** Ends everything. */
  close() {
    for (const reader of this.#readers.all) reader.return();
    this.#failAll(closed());
    this.#connection.close();
    this.#http.close();
  }

  [DISPOSE]() {
    this.close();
  }

  /** Returns the reason for which the client takes no calls, if there is one. */
  #refusal() {
    return this.state === 'closed' ? closed() : this.#login.loggedOut;
  }

  /** @returns {import('./reader.js').Link} */
  #link() {
    let id = this.#nextId++;
    const connection = this.#connection;
    return {
      get id() {
        return id;
      },
      renew: () => (id = this.#nextId++),
      another: () => this.#link(),
      connection,
      login: this.#login,
      start: (reader) => {
        const refusal = this.#refusal();
        if (refusal) reader.fail(refusal);
        else this.#readers.add(reader);
      },
      stop: (type) => this.#readers.remove({ type, id }),
      send: (frame) => connection.isOpen && this.#readers.send(frame),
      ask: (frame) => this.#readers.ask({ ...frame, id, seq: this.#nextId++ }),
      request: (topic, route, body) => this.#http.request(topic, route, body),
    };
  }

  /** Later records get a new session, as the node may have numbered those that fail here. @param {Error} error */
  #failAll(error) {
    this.#requests.fail(error);
    this.#readers.fail(error);
    this.#publisher.fail(error);
    this.#publisher = new Publisher(this.#connection);
  }

  #onRefreshed() {
    this.#wasRejected = false;
    this.#loginListeners.emit({ type: 'refreshed' });
  }

  /** @param {TailraceError} error */
  #onUserLeft(error) {
    this.#loginListeners.emit({ type: error.code }); // first, so that feeds start anew before they see the error
    this.#connection.disconnect(this.#login.loggedOut ? 'failed' : 'idle');
    for (const reader of this.#readers.all) reader.discard();
    this.#failAll(error);
  }
}
