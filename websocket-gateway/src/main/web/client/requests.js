// SPDX-License-Identifier: Apache-2.0
// Requests and their answers: a record with an id, and a subscription to the key under which a service answers it.

import { AnswerFeed } from './answer-feed.js';
import { bytes, isBytes, jsonToEncode } from './encoding.js';
import { RefusedError, TailraceError } from './errors.js';
import { check } from './options.js';
import { parsePart } from './record.js';

const TIMEOUT_MS = 30_000;
const MAX_TIMEOUT_MS = 2 ** 31 - 1;

/** How long the subscription to a topic's answers stays open for the next request. */
const ANSWERS_IDLE_MS = 30_000;

/** The ids that clients make: the client's random name, the time, and a number. */
const MADE_ID = /^[0-9a-f]{24}\.([0-9a-z]{1,10})\.\d+$/;

/** The errors of a write after which the record may be in the log. */
const CODES_IN_DOUBT = ['unknown', 'timed-out'];

export class Requests {
  #client;
  #connection;
  #refusal;
  #name = Array.from(crypto.getRandomValues(new Uint8Array(12)), (byte) => byte.toString(16).padStart(2, '0')).join('');
  #count = 0;
  /** The calls that wait. A call has its `line` once a connection has named the user's prefix. */
  #calls = new Set();
  /** By prefix and topic, the subscription that the calls with new ids share. A call with a given id has its own. */
  #lines = new Map();

  /**
   * @param {import('./gateway.js').Tailrace} client
   * @param {import('./connection.js').Connection} connection
   * @param {() => Error | undefined} refusal returns why the client takes no calls
   */
  constructor(client, connection, refusal) {
    this.#client = client;
    this.#connection = connection;
    this.#refusal = refusal;
  }

  get isBusy() {
    return this.#calls.size > 0;
  }

  request(topic, value, options) {
    const isNew = options.id === undefined;
    const id = isNew ? `${this.#name}.${Date.now().toString(36)}.${this.#count++}` : options.id;
    const { key, encode, headers = [] } = options;
    // The record is sent later, and the application may change its object meanwhile.
    const prepare = () => {
      if (!MADE_ID.test(id)) throw new TailraceError('unsupported', false, 'the id must be that of an earlier request, or a late repeat could take effect again');
      if (value && typeof value === 'object' && !isBytes(value)) value = encode === true || encode?.value ? jsonToEncode(value) : bytes(value);
    };
    const send = (signal) => {
      const all = [...(Array.isArray(headers) ? headers : Object.entries(headers)), ['tailrace.request', id]];
      // With the age, a service can tell that it may have forgotten the first attempt. Only this clock is involved.
      if (!isNew) all.push(['tailrace.request.age', String(Math.max(0, Date.now() - parseInt(MADE_ID.exec(id)[1], 36)))]);
      return this.#client.publish(topic, value, { key, encode, headers: all, signal });
    };
    return Object.assign(this.#begin('request', { topic, id, isNew, prepare, send }, options), { id });
  }

  answer(topic, id, options) {
    return this.#begin('answer', { topic, id }, options);
  }

  /** Continues the calls that have waited for a connection. */
  resume() {
    for (const call of this.#calls) if (!call.line) this.#join(call);
  }

  /** @param {Error} error */
  fail(error) {
    for (const call of this.#calls) this.#reject(call, error);
    for (const line of this.#lines.values()) this.#close(line);
  }

  #begin(name, call, options) {
    return new Promise((resolve, reject) => {
      check(name, options);
      const { signal, timeoutMs = TIMEOUT_MS } = options;
      if (typeof call.id !== 'string' || !/^[\w.:-]{1,128}$/.test(call.id)) throw new TailraceError('unsupported', false, 'the id of a request has 1 to 128 letters, digits, dots, colons, hyphens or underscores');
      if (!(timeoutMs > 0)) throw new TailraceError('unsupported', false, 'timeoutMs must be above 0');
      signal?.throwIfAborted();
      call.prepare?.();
      const refusal = this.#refusal();
      if (refusal) throw refusal;
      const timer = setTimeout(() => this.#reject(call, timedOut(call, timeoutMs)), Math.min(timeoutMs, MAX_TIMEOUT_MS));
      const onAbort = () => this.#end(call) && reject(signal.reason);
      signal?.addEventListener('abort', onAbort);
      Object.assign(call, { resolve, reject, timer, signal, onAbort, writing: new AbortController() });
      this.#calls.add(call);
      if (this.#connection.isOpen) this.#join(call);
      else this.#connection.dial();
    });
  }

  #join(call) {
    const prefix = this.#connection.answerPrefix;
    call.key = prefix + call.id;
    const name = prefix + call.topic;
    const line = call.isNew ? (this.#lines.get(name) ?? this.#open(call.topic, { keyPrefix: prefix + this.#name }, 'latest', name)) : this.#open(call.topic, { key: call.key }, { last: 1 });
    clearTimeout(line.idleTimer);
    line.calls.set(call.key, call);
    call.line = line;
    if (line.feed.isReady) this.#send(call);
  }

  /** @param {string} [name] set for a subscription that calls share */
  #open(topic, filter, from, name) {
    const calls = new Map();
    const feed = new AnswerFeed((options) => this.#client.subscribe(`${topic}__tailrace_answers`, { ...options, filter }), from, {
      onReady: () => calls.forEach((call) => this.#send(call)),
      onRecord: (record) => calls.has(record.key) && this.#settle(calls.get(record.key), record),
      onFailure: (error) => {
        const advice = `; a request needs the right to write ${topic}, and a login that names its user`;
        for (const call of calls.values()) this.#reject(call, error, error.code === 'not-authorized' ? advice : '');
        this.#close(line);
      },
    });
    const line = { name, calls, feed };
    if (name) this.#lines.set(name, line);
    return line;
  }

  #close(line) {
    clearTimeout(line.idleTimer);
    if (this.#lines.get(line.name) === line) this.#lines.delete(line.name);
    line.feed.close();
  }

  async #send(call) {
    call.isSent = true;
    try {
      await call.send?.(call.writing.signal);
    } catch (error) {
      call.isSent = CODES_IN_DOUBT.includes(error.code);
      if (!call.isSent) this.#reject(call, error);
    }
  }

  #settle(call, record) {
    const json = parsePart(record, 'value');
    const code = record.headers.findLast(([name]) => name === 'tailrace.refusal')?.[1];
    if (code === undefined) return void (this.#end(call) && call.resolve(json === undefined ? record.value : json));
    const text = json?.text ?? (typeof record.value === 'string' ? record.value : 'the service has refused the request');
    // The service has not run this repeat, but it may have run the first attempt.
    if (code === 'request-expired') this.#reject(call, new TailraceError(code, false, text));
    else if (this.#end(call)) call.reject(Object.assign(new RefusedError(String(code), text, json?.details), { requestId: call.id }));
  }

  /** Several calls may fail with one error, so each gets a copy with its id. */
  #reject(call, error, advice = '') {
    if (!this.#end(call)) return;
    if (!(error instanceof TailraceError)) return call.reject(error);
    const isInDoubt = call.isSent && call.send && !['timed-out', 'request-expired'].includes(error.code);
    const text = error.message + advice + (isInDoubt ? '; the request may have taken effect' : '');
    call.reject(Object.assign(new TailraceError(error.code, error.retriable, text), { requestId: call.id }));
  }

  /** Returns false if the call has ended before. */
  #end(call) {
    if (!this.#calls.delete(call)) return false;
    clearTimeout(call.timer);
    call.signal?.removeEventListener('abort', call.onAbort);
    call.writing.abort();
    const { line } = call;
    line?.calls.delete(call.key);
    if (line && !line.name) {
      this.#close(line);
    } else if (line?.calls.size === 0) {
      line.idleTimer = setTimeout(() => this.#close(line), ANSWERS_IDLE_MS);
      line.idleTimer.unref?.();
    }
    this.#connection.rest();
    return true;
  }
}

function timedOut({ topic, line }, timeoutMs) {
  const hint = line?.feed.isTopicMissing ? `. There is no topic ${topic}__tailrace_answers: is the service running?` : '';
  return new TailraceError('timed-out', true, `no answer within ${timeoutMs} ms, so the outcome is unknown; ask again with the error's requestId${hint}`);
}
