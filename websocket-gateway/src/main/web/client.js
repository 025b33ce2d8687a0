// SPDX-License-Identifier: Apache-2.0
// Tailrace in a browser, or wherever there is a WebSocket. Protocol: docs/reference/gateway-protocol.md.

const MIN_BACKOFF_MS = 500;
const MAX_BACKOFF_MS = 20_000;
const PING_MS = 20_000;
const IDLE_MS = 5_000;

/** The client tries the next server if one has not opened the connection or answered "hello" within this time. */
const OPEN_MS = 10_000;

/** A connection ends when a ping has had no response for so long. The time since the last message says nothing: browsers run timers of hidden pages once a minute. */
const ANSWER_MS = 35_000;

/** How often the client checks whether a ping is due or overdue. */
const CHECK_MS = 500;

/** In a cluster, a visible page pings its node after this time without a message. */
const QUIET_MS = 5_000;

/** A message that the client expects is overdue after this time. That only causes a ping or a question to another node, and ends nothing. */
const OVERDUE_MS = 1_000;

/** After messages have arrived for so long without a gap of OVERDUE_MS, the client expects the next one. */
const STEADY_MS = 3_000;

/** How long a node that may be silent is tried alone. */
const HEAD_START_MS = 2_000;

/** The upload rate of a slow link, which extends the head start of a request with a body. */
const SLOW_BYTES_PER_MS = 10;

/** After a failover, this many connection attempts have a short timeout, as a load balancer may still choose the silent node. */
const QUICK_ATTEMPTS = 2;

// Fallbacks for runtimes without `using`, which never look these symbols up.
/** @type {typeof Symbol.dispose} */
const DISPOSE = /** @type {any} */ (Symbol.dispose ?? Symbol.for('Symbol.dispose'));
/** @type {typeof Symbol.asyncDispose} */
const ASYNC_DISPOSE = /** @type {any} */ (Symbol.asyncDispose ?? Symbol.for('Symbol.asyncDispose'));

/** The close code for a page of an origin that the server does not allow. */
const STRANGER = 4403;

/** The close code for an unknown or expired token. */
const UNKNOWN_VISITOR = 4401;

/** After this many failed attempts without any connection, the client logs a message. */
const HOPEFUL_ATTEMPTS = 4;

/** The token is renewed when a tenth of its lifetime is left, but at most this long before it expires. */
const RENEWAL_MS = 60_000;

/** The token function is called again if it has not settled within this time, as its request may hang for minutes. */
const TOKEN_MS = 10_000;

/** How often a client that was admitted before retries if it gets no valid token. With the backoff, that takes about a minute. */
const TOKEN_RETRIES = 10;

/** The timeout of an HTTP request. The first one for a key can wait 30 s for the index. */
const REQUEST_MS = 60_000;

/** `get` sends a longer key as Base64, which is shorter than escaped text in most scripts. Proxies limit the length of an address. */
const MAX_TEXT_KEY_CHARS = 500;

/** The server's limit for the data of a member or a signal. */
const MAX_DATA_BYTES = 1024;

/** The header with the version of a durable stream. */
const VERSION_HEADER = 'stream-next-offset';

/** The header in which the broker names the end user who wrote a record. */
const SENDER_HEADER = 'tailrace.sender';

/** The header of a durable stream's records. Those that only create or close the stream have an empty value. */
const STREAM_HEADER = 'tailrace.stream';

/**
 * Rounds without a WebSocket after which the client tries the HTTP fallback; one round if it never had a WebSocket. With unacknowledged
 * records it waits longer, as the server detects duplicates only over a WebSocket.
 */
const PATIENT_ROUNDS = 3;
const ROUNDS_FOR_RECORDS = 8;

const OPTIONS = {
  connect: ['WebSocket', 'token', 'name'],
  subscribe: ['from', 'partitions', 'keyPartitions', 'group', 'filter', 'mode', 'everyMs', 'window', 'presence', 'decode', 'signal', 'onGap', 'onEvent'],
  share: ['group', 'window', 'signal', 'onEvent'],
  publish: ['key', 'headers', 'partition', 'encode', 'timestamp', 'onWait'],
  presence: ['key', 'data', 'signal', 'onEvent', 'onSignal'],
  append: ['ifVersion'],
};

/** An error of the server or the connection. If `retriable` is true, the same request may succeed later. */
export class TailraceError extends Error {
  constructor(code, retriable, text) {
    super(text);
    this.name = 'TailraceError';
    this.code = code;
    this.retriable = retriable;
  }
}

/** Records were deleted, or replaced, before they could be delivered. */
export class GapError extends TailraceError {
  constructor(gap) {
    super('gap', false, `partition ${gap.partition}: ${gap.reason} from ${gap.from} to ${gap.to}`);
    this.gap = gap;
  }
}

/**
 * Connects to a gateway; by default the one that this file, or else the page, came from. One socket carries everything. When it breaks, the client opens another one, at
 * another node if it knows some: those in `url`, and those that the server names. Where there is no WebSocket, as in Node 20, bring one: `connect(url, { WebSocket })`. A page
 * that cannot log in brings a token, or a function that gets one.
 *
 * @param {string | string[]} [url]
 * @param {{ WebSocket?: any, token?: string | (() => string | Promise<string>), name?: string }} options
 */
export function connect(url, options = {}) {
  check('connect', options);
  const { WebSocket = globalThis.WebSocket, token, name } = options;
  const urls = [url ?? home()].flat().map((it) => absolute(String(it)).replace(/^http/, 'ws'));
  if (urls.length === 0) throw nameless();
  return new Tailrace(shuffled(urls), WebSocket, token, name);
}

/** Resolves a relative address against the page. A server that renders the page has none, and does not connect. */
function absolute(url) {
  const base = globalThis.document?.baseURI ?? globalThis.location?.href;
  return /^\w+:/.test(url) || !/^http/.test(base ?? '') ? url : new URL(url, base).href;
}

function home() {
  const own = import.meta.url;
  if (/^http.*\/client\.js$/.test(own)) return new URL('v1/socket', own).href;
  if (/^http/.test(globalThis.location?.href ?? '')) return new URL('/v1/socket', globalThis.location.href).href;
  throw nameless();
}

function nameless() {
  return new TailraceError('unsupported', false, "name the server: connect('ws://localhost:8080/v1/socket')");
}

function check(call, options) {
  const unknown = Object.keys(options).find((it) => !OPTIONS[call].includes(it));
  if (unknown) throw new TailraceError('unsupported', false, `${call} has no option "${unknown}"; it has ${OPTIONS[call].join(', ')}`);
}

/** Checks options that share a frame with others, where one value without a JSON form would fail them all. */
function checkFrame(call, options, data) {
  check(call, options);
  try {
    JSON.stringify(options);
  } catch (failure) {
    throw new TailraceError('unsupported', false, `an option of ${call} has no JSON: ${failure.message}`);
  }
  if (data !== undefined && !/^{/.test(String(data && typeof data === 'object' && bytes(data)))) {
    throw unwritable("the data of a member is an object, such as { name: 'Mira' }");
  }
}

/** Checks the data of an update or a signal, as the server's error would not name the request. */
function checkData(data) {
  const json = String(data && typeof data === 'object' && bytes(data));
  if (!json.startsWith('{')) throw unwritable('the data is an object, such as { typing: true }');
  if (new TextEncoder().encode(json).length > MAX_DATA_BYTES) throw new TailraceError('too-large', false, `the data has at most ${MAX_DATA_BYTES} bytes`);
}

function parseOrUndefined(json) {
  try {
    return JSON.parse(json);
  } catch {
    return undefined;
  }
}

function backoffMs(attempt) {
  return Math.random() * Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS * 2 ** attempt);
}

/** Shuffles the addresses, so that the clients of a stopping node spread over the others. */
function shuffled(list) {
  return list.map((it) => ({ it, at: Math.random() })).sort((a, b) => a.at - b.at).map(({ it }) => it);
}

/**
 * Resolves to the first response, with its URL. The next URL is tried as soon as an attempt fails, or has had its head start. The request must be safe to
 * repeat.
 */
function firstResponse(urls, headStartMs, attempt) {
  return new Promise((resolve, reject) => {
    const untried = [...urls];
    let running = 0;
    let isDone = false;
    let timer;
    const next = () => {
      clearTimeout(timer);
      const url = untried.shift();
      if (untried.length > 0) timer = setTimeout(next, headStartMs);
      running++;
      attempt(url).then((response) => {
        if (isDone) return void response.body?.cancel().catch(() => {}); // nobody reads it
        isDone = true;
        clearTimeout(timer);
        resolve({ url, response });
      }, (failure) => {
        running--;
        if (isDone) return;
        if (untried.length > 0) next();
        else if (running === 0) reject(failure);
      });
    };
    next();
  });
}

/**
 * Asks other nodes whether the cluster has fenced a silent node. Silence alone proves nothing, as the link may be slow or the page throttled.
 *
 * It has one connection at a time. That may lead to the silent node too, or to one with old metadata, so it is replaced at growing intervals.
 */
class NodeWatch {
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

class Tailrace {
  /** The addresses that the application gave. */
  #given;
  /** The known addresses, starting with the current one. */
  #urls;
  #turn = 0;
  #WebSocket;
  #name;
  #socket = null;
  #open = false;
  #closed = false;
  #attempt = 0;
  #nextId = 1;
  /** When the oldest ping without a response was sent. */
  #pinged;
  #lastPing = 0;
  #lastMessage = 0;
  /** Since when messages have arrived without a gap. */
  #steadySince = 0;
  /** The id of the connection's node, if other nodes can be asked about it. */
  #node;
  #watch;
  /** The timeouts of the next connection attempts, where they differ from OPEN_MS. */
  #openTimeouts = [];
  /** The address that has responded to the last HTTP request. */
  #httpUrl;
  #limits;
  /** What this node can do beyond the first release. */
  #features = [];
  /** The class of the fallback connection, while WebSockets are blocked. */
  #detour;
  #unsent = [];
  #flying = 0;
  #flyingBytes = 0;
  #producer;
  #receipts = new Map();
  #unnamed;
  #timer;
  #pinger;
  #idle;
  #token;
  /** The newest result of the token function, for HTTP requests. */
  #lastToken;
  /** The token that the server accepted last. */
  #acceptedToken;
  #tokenRetries = 0;
  #renewal;
  /** The "hello" in flight, with its token and the functions that settle it. */
  #greeting;
  /** The renewal that waits for that "hello". */
  #nextRenewal;
  /** Subscriptions that the server has not answered yet. If it denies one, the client retries once with a new token. */
  #unanswered = new WeakSet();
  /** @type {'idle' | 'connecting' | 'connected' | 'reconnecting' | 'failed' | 'closed'} */
  #state = 'idle';
  #stateListeners = new Set();
  #subs = new Map();
  #pubs = new Map();
  /** The server's last error that belongs to no request. */
  #refusal;
  #session = Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
  #wake = () => this.#hurry();
  /**
   * Browsers keep a page and its connection in the back/forward cache. The client disconnects, as other members would wait for its partitions
   * and locks.
   */
  #leave = () => {
    const socket = this.#socket;
    if (!socket) return;
    this.#lost(socket, MIN_BACKOFF_MS); // its timers are suspended until the page is shown again
    socket.close(1000);
  };
  /** Without a network a socket stays open until a ping times out. The client still redials, as a local server remains reachable. */
  #onOffline = () => {
    const socket = this.#socket;
    if (!socket) return;
    this.#lost(socket);
    socket.close();
  };
  #producerId;
  #nextEpoch = 0;
  /** The last write of each durable stream that has one in flight. */
  #lastWrites = new Map();

  constructor(urls, WebSocket, token, name) {
    this.#given = urls;
    this.#urls = urls;
    this.#WebSocket = WebSocket;
    this.#token = token;
    this.#name = name;
    globalThis.addEventListener?.('online', this.#wake);
    globalThis.addEventListener?.('pageshow', this.#wake);
    globalThis.addEventListener?.('pagehide', this.#leave);
    globalThis.addEventListener?.('offline', this.#onOffline);
  }

  get state() {
    return this.#state;
  }

  /** Calls the listener after each change of `state`, until the returned function is called. */
  onState(listener) {
    this.#stateListeners.add(listener);
    return () => void this.#stateListeners.delete(listener);
  }

  #setState(state) {
    if (state === this.#state || this.#state === 'closed') return;
    this.#state = state;
    // Listeners run later, so that one which throws or calls the client cannot interrupt a transition.
    for (const listener of this.#stateListeners) queueMicrotask(() => this.#stateListeners.has(listener) && listener(state));
  }

  /** Passes a new token to the server: the given one, or else the next one of the token function. */
  async refreshToken(token = this.#token) {
    if (this.#closed) throw closed();
    if (!token) throw new TailraceError('unsupported', false, 'there is no token: pass one, or a function that gets one');
    this.#token = token;
    this.#lastToken = undefined;
    await this.#renew();
  }

  /** Resolves to the newest record of a key, or to null if there is none. */
  async get(topic, key) {
    let encoded = bytes(key);
    if (encoded === null) throw unwritable("name the key: get(topic, 'mira')");
    if (typeof encoded === 'string' && encoded.length > MAX_TEXT_KEY_CHARS && /[^\w.-]/.test(encoded)) encoded = bytes(new TextEncoder().encode(encoded));
    const query = new URLSearchParams(typeof encoded === 'string' ? { key: encoded } : { keyBase64: encoded.base64 });
    const { record } = await this.#request(topic, `value?${query}`);
    return record ? new Received(record, record.partition) : null;
  }

  /** Returns a durable stream of JSON messages: one key of a topic with `durable.streams.enable=true`. */
  stream(topic, name) {
    // fetch would resolve the two names with dots as a path.
    if (typeof name !== 'string' || ['', '.', '..'].includes(name)) throw unwritable("name the stream: stream(topic, 'order-17')");
    const route = `streams/${encodeURIComponent(name)}`;
    return new Stream((query) => this.#streamRequest(topic, `${route}?${query}`), (body, conditions) => this.#streamWrite(topic, route, body, conditions));
  }

  /**
   * The client is one producer for all streams, and each write begins a new epoch. A stream therefore detects a retry, and rejects a late copy of an
   * earlier write. That requires the writes to one stream to run one at a time.
   *
   * Tries the conditions in order, and resolves to false if none holds.
   */
  #streamWrite(topic, route, body, conditions) {
    const stream = `${topic}/${route}`;
    this.#producerId ??= crypto.getRandomValues(new Uint32Array(4)).join('-');
    const write = (this.#lastWrites.get(stream) ?? Promise.resolve()).then(async () => {
      for (const condition of conditions) {
        const producer = { 'producer-id': this.#producerId, 'producer-epoch': String(this.#nextEpoch++), 'producer-seq': '0' };
        if (await this.#streamRequest(topic, route, body, { ...condition, ...producer })) return true;
      }
      return false;
    });
    const forget = () => this.#lastWrites.get(stream) === settled && this.#lastWrites.delete(stream);
    const settled = write.then(forget, forget);
    this.#lastWrites.set(stream, settled);
    return write;
  }

  /** Resolves to the response's JSON and headers, or to null if the stream is missing or has changed. Retries while the outcome is open. */
  async #streamRequest(topic, route, body, headers = {}) {
    const deadline = performance.now() + REQUEST_MS;
    for (let backoffMs = 50; ; backoffMs = Math.min(1000, 2 * backoffMs)) {
      try {
        return await this.#exchange(topic, route, body, headers);
      } catch (failure) {
        // For a creation, not-found means the topic.
        if (failure.code === 'condition-failed' || (failure.code === 'not-found' && !headers['if-none-match'])) return null;
        if (!['unavailable', 'unknown', 'limit', 'rate-limit'].includes(failure.code) || performance.now() > deadline) throw failure;
      }
      await new Promise((resolve) => setTimeout(resolve, backoffMs));
    }
  }

  /** Sends a request for a topic by HTTP, and returns the response's JSON. */
  async #request(topic, route, body) {
    return (await this.#exchange(topic, route, body && JSON.stringify(body))).json;
  }

  /** If the server denies the request, it is retried once with a new token. */
  async #exchange(topic, route, body, headers) {
    if (this.#closed) throw closed();
    const path = `topics/${encodeURIComponent(topic)}/${route}`;
    const known = this.#lastToken;
    let response = await this.#fetch(path, body, headers, known ?? (await this.#getToken()));
    if (known && [401, 403].includes(response.status)) response = await this.#fetch(path, body, headers, await this.#getToken());
    const { ok, status } = response;
    const text = await response.text().catch(() => null);
    const json = parseOrUndefined(text ?? '');
    if (ok && text !== null && (headers ? response.headers.has(VERSION_HEADER) : json)) return { json, headers: response.headers };
    if (json?.code) throw new TailraceError(json.code, json.retriable, json.text);
    if ([413, 414, 431].includes(status)) throw new TailraceError('too-large', false, `the key, filter or token is too long for the server or its proxy: status ${status}`);
    const code = { 401: 'not-authorized', 403: 'not-authorized', 404: 'unsupported' }[status] ?? 'unavailable';
    throw new TailraceError(code, code === 'unavailable', `no result for ${(response.url || path).split('?')[0]}: status ${status}${status === 401 && text ? `, ${text.trim().slice(0, 200)}` : ''}`);
  }

  /** Tries each known node, beginning with the current one. */
  async #fetch(path, body, further, token) {
    // fetch would throw as it does without a network.
    if (token && /[^ -~]/.test(String(token).trim())) return new Response('the token has characters that no token has; it may be an error page', { status: 401 });
    const headers = { ...further, ...(token && { authorization: `Bearer ${token}` }), ...(body && { 'content-type': 'application/json' }) };
    const request = { method: body ? 'POST' : 'GET', headers, body };
    const urls = new Set([this.#httpUrl ?? this.#here(), ...this.#urls]);
    const attempt = async (url) => fetch(new URL(path, url.replace(/^ws/, 'http')), { ...request, cache: 'no-store', signal: AbortSignal.timeout(REQUEST_MS) });
    // A search is slow on a healthy node too, and too costly to run twice.
    const headStartMs = /^topics\/[^/]+\/search$/.test(path) ? REQUEST_MS : HEAD_START_MS + (body?.length ?? 0) / SLOW_BYTES_PER_MS;
    try {
      const { url, response } = await firstResponse(urls, headStartMs, attempt);
      this.#httpUrl = response.status < 500 ? url : undefined;
      return response;
    } catch (failure) {
      throw new TailraceError('unavailable', true, `no node responded: ${failure.message}`);
    }
  }

  /** Returns a topic's records for `for await`. Taking records grants credit for more, so the server sends no faster than the application reads. */
  subscribe(topic, options = {}) {
    const id = this.#nextId++;
    return new Subscription(topic, options, this.#link(id), id);
  }

  /**
   * Joins a share group, and returns records that are locked for this client until it acknowledges them. Records that are unacknowledged at a
   * timeout or a disconnect are delivered again, here or to another member.
   */
  share(topic, options) {
    const id = this.#nextId++;
    return new Share(topic, options, this.#link(id), id);
  }

  /**
   * The members of a topic, or of one key: `for await` gives the whole list, and again when it changes. With `data`, this client is a member until it ends.
   */
  presence(topic, options = {}) {
    const id = this.#nextId++;
    const join = (own) => this.subscribe(topic, own);
    return new Presence(topic, options, this.#link(id), id, join);
  }

  #link(id) {
    return {
      start: (sub) => {
        if (this.#closed) return sub.fail(closed());
        this.#subs.set(id, sub);
        this.#unanswered.add(sub);
        if (this.#open) this.#begin(sub);
        else this.#dial();
      },
      has: (feature) => this.#features.includes(feature),
      isOpen: () => this.#open,
      send: (frame) => this.#open && this.#send(frame),
      request: (topic, route, body) => this.#request(topic, route, body),
      ask: (frame) => new Promise((resolve, reject) => {
        if (!this.#open) return reject(new TailraceError('unavailable', true, 'not connected'));
        const seq = this.#nextId++;
        this.#pubs.set(seq, { resolve, reject });
        this.#send({ ...frame, id, seq });
      }),
      stop: (type = 'unsub') => {
        if (this.#subs.delete(id) && this.#open) this.#send({ type, id });
        this.#rest();
      },
    };
  }

  /** A node of an older release would not answer. */
  #begin(sub) {
    if (sub.needs && !this.#features.includes(sub.needs)) {
      this.#subs.delete(sub.id);
      sub.fail(new TailraceError('unsupported', true, `this node is of an older release, without ${sub.needs}; upgrade it`));
    } else {
      this.#send(sub.frame());
    }
  }

  /**
   * Writes a record; resolves to its partition and offset when it is on disk on all in-sync replicas. If the connection breaks before the
   * answer, it is sent again and written once, also by another server, or one that was killed and restarted. An error with code "unknown" means
   * that it may or may not have been written; the caller decides what to do.
   *
   * @param {string} topic
   * @param {unknown} value
   * @param {{ key?: any, headers?: any, partition?: number, timestamp?: number, encode?: boolean | { key?: boolean | string, value?: boolean | string, message?: string }, onWait?: (why: { partition: number, text: string }) => void }} options
   * @returns {Promise<{ partition: number, offset?: number }>}
   */
  publish(topic, value, options = {}) {
    return new Promise((resolve, reject) => {
      check('publish', options);
      const { key, headers, partition, encode, onWait } = options;
      const encodes = typeof encode === 'object' ? encode : { value: encode };
      if (this.#closed) return reject(closed());
      if (value === undefined) return reject(unwritable('there is no value; null deletes the key on a compacted topic'));
      const seq = this.#nextId++;
      const frame = { type: 'pub', seq, topic, value: encodes?.value ? jsonToEncode(value) : bytes(value) };
      if (key !== undefined) frame.key = encodes?.key ? jsonToEncode(key) : bytes(key);
      if (encode) frame.encode = encode;
      // A list of pairs can have one name twice.
      if (headers) frame.headers = (Array.isArray(headers) ? headers : Object.entries(headers)).map(([name, it]) => [name, bytes(it)]);
      if (partition !== undefined) frame.partition = partition;
      if (options.timestamp !== undefined) frame.timestamp = options.timestamp;
      this.#pubs.set(seq, { resolve, reject, onWait, topic, text: JSON.stringify(frame) });
      this.#unsent.push(seq);
      if (this.#open) this.#write();
      else this.#dial();
    });
  }

  /** Ends everything. */
  close() {
    this.#closed = true;
    this.#setState('closed');
    this.#greeted(closed());
    globalThis.removeEventListener?.('offline', this.#onOffline);
    globalThis.removeEventListener?.('online', this.#wake);
    globalThis.removeEventListener?.('pageshow', this.#wake);
    globalThis.removeEventListener?.('pagehide', this.#leave);
    clearTimeout(this.#timer);
    clearTimeout(this.#idle);
    clearTimeout(this.#renewal);
    for (const sub of [...this.#subs.values()]) sub.return();
    this.#failPubs(() => true, closed());
    this.#endWatch();
    this.#socket?.close(1000);
  }

  [DISPOSE]() {
    this.close();
  }

  #send(frame) {
    this.#socket.send(JSON.stringify(frame));
  }

  /**
   * Sends queued records in order, within the publish window. It rejects a message that is too long, as the server would close the whole
   * connection.
   */
  #write() {
    const { frameBytes: most, publishRecords, publishBytes } = this.#limits;
    while (this.#unsent.length > 0) {
      const seq = this.#unsent[0];
      const pub = this.#pubs.get(seq);
      const bytes = pub.text.length * 3; // an upper bound
      if (bytes > most && new TextEncoder().encode(pub.text).length > most) {
        this.#pubs.delete(seq);
        pub.reject(new TailraceError('too-large', false, `a message to the server has at most ${most} bytes`));
      } else if (this.#flying > 0 && (this.#flying >= publishRecords || this.#flyingBytes + bytes > publishBytes)) {
        return;
      } else {
        pub.sent = bytes;
        this.#flying++;
        this.#flyingBytes += bytes;
        this.#socket.send(pub.text);
      }
      this.#unsent.shift();
    }
  }

  #busy() {
    return this.#subs.size > 0 || this.#pubs.size > 0;
  }

  /** Closes the connection after an idle period. */
  #rest() {
    clearTimeout(this.#idle);
    if (this.#busy()) return;
    this.#idle = setTimeout(() => {
      if (this.#busy()) return;
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#open = false; // later requests wait for the next connection
      if (this.#state !== 'failed') this.#setState('idle');
      this.#socket?.close(1000);
    }, IDLE_MS);
    this.#idle.unref?.();
  }

  #hurry() {
    if (this.#timer !== undefined) {
      clearTimeout(this.#timer);
      this.#timer = undefined;
      this.#dial();
    }
  }

  #dial() {
    if (this.#socket || this.#closed || this.#timer !== undefined) return;
    if (!this.#WebSocket) return this.#refused(null, new TailraceError('unsupported', false, 'there is no WebSocket here; bring one: connect(url, { WebSocket })'));
    if (this.#state !== 'reconnecting') this.#setState('connecting');
    const socket = this.#detour ? new this.#detour(this.#here(), this.#WebSocket) : new this.#WebSocket(this.#here(), 'tailrace.v1.json');
    this.#socket = socket;
    this.#pinged = undefined;
    let trouble;
    let late = setTimeout(() => this.#abandon(socket), this.#openTimeouts.shift() ?? OPEN_MS);
    socket.onopen = () => {
      clearTimeout(late);
      if (this.#socket !== socket) return;
      const hello = { session: this.#session, producer: this.#producer, receipts: [...this.#receipts.values()], name: this.#name };
      const onSent = () => (late = setTimeout(() => this.#open || this.#abandon(socket), OPEN_MS));
      this.#hello(hello, onSent).catch((failure) => this.#noToken(socket, failure));
    };
    // The fallback connection reports that a WebSocket works again.
    socket.onupgrade = () => {
      this.#detour = undefined;
      this.#lost(socket, 0);
      socket.close(1000);
    };
    socket.onmessage = (message) => {
      if (this.#socket !== socket) return;
      const now = performance.now();
      if (now - this.#lastMessage >= OVERDUE_MS) this.#steadySince = now;
      this.#lastMessage = now;
      this.#pinged = undefined;
      this.#endWatch();
      this.#on(JSON.parse(message.data));
    };
    socket.onclose = ({ code }) => {
      clearTimeout(late);
      if (code === STRANGER) this.#refused(socket);
      else if (code === UNKNOWN_VISITOR) this.#tokenRejected(socket);
      else this.#broke(socket, trouble);
    };
    // Browsers do not say why; Node does.
    socket.onerror = (event) => (trouble = event?.message);
    clearInterval(this.#pinger);
    this.#lastPing = performance.now();
    this.#pinger = setInterval(() => this.#checkConnection(socket), CHECK_MS);
  }

  #checkConnection(socket) {
    const now = performance.now();
    const quietMs = now - this.#lastMessage;
    if (this.#pinged === undefined) {
      if (!this.#open || (now - this.#lastPing < PING_MS && quietMs < this.#maxQuietMs())) return;
      this.#pinged = this.#lastPing = now;
      this.#send({ type: 'ping' });
    } else if (now - this.#pinged > ANSWER_MS && quietMs > PING_MS + ANSWER_MS) {
      this.#abandon(socket); // an early ping does not shorten the time that a large message has on a slow link
    } else if (this.#open && !this.#closed && this.#node !== undefined && now - this.#pinged >= OVERDUE_MS) {
      (this.#watch ??= this.#newWatch(socket)).poll(this.#acceptedToken);
    }
  }

  /** Returns the time without a message after which the client pings early. Pings cost battery and the server's CPU, so idle pages send few. */
  #maxQuietMs() {
    if (this.#node === undefined) return Infinity;
    if (this.#pubs.size > 0 || this.#lastMessage - this.#steadySince >= STEADY_MS) return OVERDUE_MS;
    return globalThis.document?.hidden ? Infinity : QUIET_MS;
  }

  /** The current address comes last. It is worth a try, as it may be that of a load balancer. */
  #newWatch(socket) {
    const here = this.#here();
    return new NodeWatch(this.#node, [...this.#urls.filter((it) => it !== here), here], this.#WebSocket, (url, tookMs) => {
      this.#openTimeouts = Array(QUICK_ATTEMPTS).fill(Math.min(OPEN_MS, HEAD_START_MS + 2 * tookMs));
      this.#turn = this.#urls.indexOf(url) + this.#urls.length - 1; // the next turn is that of `url`
      this.#httpUrl = url;
      this.#abandon(socket);
    });
  }

  #endWatch() {
    this.#watch?.close();
    this.#watch = undefined;
  }

  #here() {
    return this.#urls[this.#turn % this.#urls.length];
  }

  /** The closing handshake of a dead link may take minutes. */
  #abandon(socket) {
    socket.close();
    this.#broke(socket);
  }

  /** If a server answers HTTP but no WebSocket opens, something blocks WebSockets. The client then loads the slower HTTP fallback. */
  async #broke(socket, trouble) {
    if (this.#socket !== socket) return;
    const rounds = (this.#attempt + 1) / this.#urls.length;
    const patience = [...this.#pubs.values()].some((it) => it.sent) ? ROUNDS_FOR_RECORDS : this.#limits ? PATIENT_ROUNDS : 1;
    const blocked = !this.#open && !this.#detour && this.#busy() && rounds >= patience;
    if (!this.#open) this.#detour = undefined;
    if (!blocked || typeof fetch !== 'function') return this.#lost(socket, undefined, trouble);
    const search = (this.#socket = { close() {} }); // blocks other connection attempts meanwhile
    try {
      const { status } = await fetch(new URL('../healthz', this.#here().replace(/^ws/, 'http')), { mode: 'no-cors', signal: AbortSignal.timeout(OPEN_MS) });
      if (status >= 500) return this.#lost(search, undefined, trouble); // a proxy responds for a node that is down
      const { EventSocket } = await import('./fallback.js');
      if (this.#socket !== search || !this.#busy()) return this.#lost(search);
      console.info('tailrace: no WebSocket gets through here; records come by server-sent events, and are sent by POST');
      this.#socket = null;
      this.#detour = EventSocket;
      this.#dial();
    } catch {
      this.#lost(search, undefined, trouble); // the server or the network is down
    }
  }

  async #getToken() {
    if (typeof this.#token !== 'function') return this.#token;
    const token = await this.#token();
    if (token && typeof token !== 'string') throw new Error('the token function must return a string, such as the field "token" of POST /v1/tokens');
    return (this.#lastToken = token ? token.trim() : token);
  }

  /**
   * Sends "hello" with a new token. Resolves on "welcome", or when the connection breaks, as the next one gets a new token. Rejects if the token
   * function throws, or the server rejects the token.
   */
  #hello(fields, onSent = () => {}) {
    const greeting = (this.#greeting = {});
    greeting.done = new Promise((resolve, reject) => Object.assign(greeting, { resolve, reject }));
    this.#firstToken(greeting).then((token) => {
      if (this.#greeting !== greeting) return;
      if (this.#open && !token) return this.#greeted();
      greeting.token = token || undefined;
      this.#send({ type: 'hello', ...fields, token: greeting.token });
      onSent();
    }).catch((failure) => this.#greeting === greeting && this.#greeted(failure ?? new Error('the token function failed')));
    return greeting.done;
  }

  /** Calls the token function until a call settles or the greeting ends. Earlier calls still count, so a slow function works too. */
  #firstToken(greeting) {
    return new Promise((resolve, reject) => {
      const call = () => {
        greeting.timer = setTimeout(() => this.#greeting === greeting && call(), TOKEN_MS);
        this.#getToken().then(resolve, reject);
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

  /** Replaces the connection's token. A "hello" in flight may have an outdated one, so callers wait for it and then share one renewal. */
  #renew() {
    return (this.#nextRenewal ??= (async () => {
      do await this.#greeting?.done.catch(() => {}); // its caller handles the failure
      while (this.#greeting);
      this.#nextRenewal = undefined;
      if (this.#open) await this.#hello({});
    })());
  }

  /** Schedules the renewal of the token, as the connection stays open only if a new one arrives in time. */
  #renewIn(delayMs, attempt = 0) {
    clearTimeout(this.#renewal);
    if (Number.isNaN(delayMs) || typeof this.#token !== 'function') return;
    this.#renewal = setTimeout(() => {
      const socket = this.#socket;
      this.#renew().catch((failure) => {
        if (this.#socket !== socket || !this.#open) return;
        if (failure.retriable === false) this.#noToken(socket, failure);
        else this.#renewIn(backoffMs(attempt), attempt + 1); // the old token is still valid
      });
    }, delayMs);
    this.#renewal.unref?.();
  }

  /** The token function has thrown. Its error decides by `retriable`; a TypeError is that of `fetch` without a network. */
  #noToken(socket, failure) {
    if (this.#socket !== socket || this.#closed) return;
    if (failure.retriable ?? (failure instanceof TypeError || this.#tokenRetries-- > 0)) this.#lost(socket, backoffMs(this.#attempt));
    else this.#refused(socket, failure);
    socket.close(1000);
  }

  /** A token that once worked is replaced. The function can also return a bad one for a while, such as the error page of a backend. */
  #tokenRejected(socket) {
    if (this.#socket !== socket) return;
    const mayChange = this.#open || (this.#greeting?.token !== this.#acceptedToken && this.#tokenRetries-- > 0);
    if (typeof this.#token !== 'function' || !mayChange) return this.#refused(socket);
    this.#greeted(this.#refusal ?? new TailraceError('not-authorized', false, 'the server has rejected the token'));
    this.#lost(socket, backoffMs(this.#attempt));
  }

  /** Opens a denied subscription again with a new token, as the backend may have granted more since the last one. */
  async #retryDenied(sub, denial) {
    const socket = this.#socket;
    const isRenewed = await this.#renew().then(() => true, () => false);
    if (this.#socket !== socket || !this.#subs.has(sub.id)) return; // a new connection opens it
    if (isRenewed) return this.#begin(sub);
    this.#subs.delete(sub.id);
    sub.fail(denial);
  }

  /** The server has rejected this page permanently, so the client does not reconnect. */
  #refused(socket, why) {
    if (this.#socket !== socket) return;
    this.#socket = null;
    this.#open = false;
    clearInterval(this.#pinger);
    this.#endWatch();
    const error = why ?? this.#refusal ?? new TailraceError('not-authorized', false, 'this page is not admitted: see http.allowed.origins');
    this.#tokenRetries = 0;
    this.#greeted(error);
    this.#setState('failed');
    for (const sub of this.#subs.values()) sub.fail(error);
    this.#subs.clear();
    this.#failPubs(() => true, error);
  }

  #lost(socket, delay, trouble) {
    if (this.#socket !== socket) return;
    this.#socket = null;
    this.#open = false;
    clearInterval(this.#pinger);
    this.#endWatch();
    this.#failPubs((pub) => !pub.text, new TailraceError('unavailable', true, 'the connection broke before the answer'));
    this.#greeted();
    this.#setState(this.#busy() ? 'reconnecting' : 'idle');
    if (this.#closed || !this.#busy()) return;
    for (const sub of this.#subs.values()) sub.emit({ type: 'reconnecting' });
    this.#turn++;
    const round = Math.floor(this.#attempt++ / this.#urls.length);
    if (!this.#limits && this.#attempt === HOPEFUL_ATTEMPTS) {
      console.error(`tailrace: no connection to ${this.#given.join(' or ')} yet${trouble ? `: ${trouble}` : ''}; is the address right?`);
    }
    // Spreads reconnects: a stopping server assigns each client a delay; otherwise it is random. All nodes are tried before a longer pause.
    const wait = delay ?? backoffMs(round);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#dial();
    }, wait);
  }

  /** Stores the failover addresses: the other nodes first, and this one last. */
  #learn(nodes) {
    const here = this.#here();
    const others = new Set([...this.#given, ...nodes.filter((it) => it.split(':')[0] === here.split(':')[0])]);
    others.delete(here);
    this.#urls = [here, ...shuffled([...others])];
    this.#turn = 0;
  }

  #failPubs(which, error) {
    for (const [seq, pub] of this.#pubs) {
      if (which(pub)) {
        this.#pubs.delete(seq);
        pub.reject(error);
      }
    }
  }

  #on(frame) {
    switch (frame.type) {
      case 'welcome': {
        const leftMs = frame.expiresInMs ?? frame.expires - Date.now(); // the page's clock can be wrong
        this.#renewIn(Math.max(0, leftMs - Math.min(RENEWAL_MS, leftMs / 10)));
        this.#acceptedToken = this.#greeting?.token;
        this.#tokenRetries = TOKEN_RETRIES;
        this.#greeted();
        if (this.#open) break; // only the token is new
        this.#open = true;
        this.#setState('connected');
        this.#attempt = 0;
        this.#openTimeouts = [];
        this.#node = frame.liveNodes?.some((it) => it !== frame.node) ? frame.node : undefined;
        this.#limits = frame.limits;
        this.#features = frame.features ?? [];
        this.#learn(frame.nodes ?? []);
        // Without a producer nothing was written.
        if (this.#unnamed || (this.#producer && !frame.resumed)) {
          this.#failPubs((pub) => pub.sent, new TailraceError('unknown', true, 'the server has forgotten what it was sent'));
          this.#producer = undefined;
          this.#receipts.clear();
        }
        this.#unnamed = frame.resumed === undefined;
        for (const sub of [...this.#subs.values()]) this.#begin(sub);
        this.#unsent = [...this.#pubs.keys()];
        this.#flying = this.#flyingBytes = 0;
        this.#write();
        break;
      }
      case 'producer':
        this.#producer = frame.producer;
        this.#receipts.clear();
        break;
      case 'waits':
        this.#pubs.get(frame.seq)?.onWait?.({ partition: frame.partition, text: frame.text });
        break;
      case 'drain': {
        const socket = this.#socket;
        this.#lost(socket, frame.afterMs);
        socket.close(1000);
        break;
      }
      case 'pubbed':
      case 'committed':
      case 'answered':
      case 'err': {
        const pub = this.#pubs.get(frame.seq);
        if (pub) {
          this.#pubs.delete(frame.seq);
          if (pub.text) {
            this.#flying--;
            this.#flyingBytes -= pub.sent;
            if (frame.receipt) this.#receipts.set(`${pub.topic}/${frame.partition}`, frame.receipt);
            this.#write();
          }
          if (frame.type === 'pubbed') pub.resolve({ partition: frame.partition, offset: frame.offset });
          else if (frame.type !== 'err') pub.resolve();
          else pub.reject(new TailraceError(frame.code, frame.retriable, frame.text));
          this.#rest();
          break;
        }
        const sub = this.#subs.get(frame.id);
        if (frame.type === 'err' && sub) {
          const error = new TailraceError(frame.code, frame.retriable, frame.text);
          if (this.#unanswered.delete(sub) && frame.code === 'not-authorized' && typeof this.#token === 'function') {
            this.#retryDenied(sub, error);
          } else {
            this.#subs.delete(frame.id);
            sub.fail(error);
          }
        } else if (frame.type === 'err') {
          this.#refusal = new TailraceError(frame.code, frame.retriable, frame.text);
          console.error(`tailrace: ${frame.text}`);
        }
        break;
      }
      default: {
        const sub = this.#subs.get(frame.id);
        this.#unanswered.delete(sub);
        sub?.on(frame);
      }
    }
  }
}

/** A record for the application. A class is much faster than copying the fields of JSON.parse's result. */
class Received {
  #json;

  constructor({ offset, timestamp, key, value: content, headers: pairs, decoded }, partition) {
    this.offset = offset;
    this.timestamp = timestamp;
    this.key = value(key);
    this.value = value(content);
    this.headers = headers(pairs);
    this.partition = partition;
    if (decoded) this.decoded = decoded;
  }

  /** Parsed when a program asks for it, so that a value without JSON ends no subscription. */
  get json() {
    if (this.value?.length === 0 && this.headers.some(([name]) => name === STREAM_HEADER)) return undefined;
    if (this.#json === undefined) this.#json = this.#parse('value');
    return this.#json;
  }

  get keyJson() {
    return this.#parse('key');
  }

  get sender() {
    return this.headers.findLast(([name]) => name === SENDER_HEADER)?.[1] ?? undefined;
  }

  /** @param {'key' | 'value'} part */
  #parse(part) {
    const { json, error } = this.decoded?.[part] ?? {};
    try {
      return json === undefined ? JSON.parse(this[part] instanceof Uint8Array ? '' : this[part]) : exact(json);
    } catch {
      throw new TailraceError('invalid-record', false, `the ${part} of record ${this.offset} in partition ${this.partition} is not ${error ? `decoded: ${error}` : 'JSON'}; "${part}" has it as it is`);
    }
  }
}

/** One durable stream of JSON messages. Its version is null while it does not exist. */
class Stream {
  #read;
  #write;

  constructor(read, write) {
    this.#read = read;
    this.#write = write;
  }

  /** Resolves to the messages after a version, by default to all. */
  async read(after) {
    const values = [];
    for (let version = after ?? '-1'; ;) {
      const page = await this.#read(new URLSearchParams({ offset: version }));
      if (!page) return { values: [], version: null, closed: false };
      if (!Array.isArray(page.json) || !/^application\/json/i.test(page.headers.get('content-type'))) throw new TailraceError('conflict', false, 'the stream is not one of application/json');
      for (const value of page.json) values.push(value);
      version = page.headers.get(VERSION_HEADER);
      if (page.headers.has('stream-up-to-date')) return { values, version, closed: page.headers.has('stream-closed') };
    }
  }

  last() {
    return this.read('last');
  }

  /** Appends all messages or none, and creates a missing stream. Resolves to false if the stream does not have `ifVersion`. */
  async append(values, options = {}) {
    check('append', options);
    if (!Array.isArray(values) || values.length === 0 || values.includes(undefined)) throw unwritable('append takes an array of messages, and undefined is no message');
    const { ifVersion } = options;
    // A version that the application has lost must not turn into a write without a condition.
    if ('ifVersion' in options && ifVersion !== null && !(typeof ifVersion === 'string' && /^\w+$/.test(ifVersion))) throw unwritable('ifVersion is the version of a read, or null');
    // The application may change the values while the write waits.
    const body = JSON.stringify(values);
    const ifMissing = { 'if-none-match': '*' };
    if (ifVersion !== undefined) return this.#write(body, [ifVersion === null ? ifMissing : { 'if-match': ifVersion }]);
    if (await this.#write(body, [{}, ifMissing, {}])) return true;
    throw new TailraceError('conflict', true, 'the stream was deleted during the append; nothing was written');
  }

  /** Appends the value that `change` computes from the last message. If another writer is faster, `change` runs again. */
  async update(change) {
    for (;;) {
      const { values, version } = await this.last();
      const next = await change(values[0]);
      if (await this.append([next], { ifVersion: version })) return next;
    }
  }
}

class Subscription {
  history;
  #topic;
  #options;
  #link;
  #queue = [];
  #waiting = [];
  #tokens = new Map();
  #started = false;
  #done = false;
  #error = null;
  #records;
  #bytes;
  #takenRecords = 0;
  #takenBytes = 0;
  #revoked = [];
  #next = new Map();
  #abort;
  /** Where `older` continues; null at the oldest record. */
  #rest;
  /** The lowest offset of each partition that this subscription or `older` has returned. */
  #lowest = new Map();
  /** The last call of `older`. Calls take turns, as each continues the previous one. @type {Promise<unknown>} */
  #paging = Promise.resolve();

  constructor(topic, options, link, id) {
    this.id = id;
    this.#topic = topic;
    this.#options = options;
    this.#link = link;
    this.#records = options.window?.records ?? 1000;
    this.#bytes = options.window?.bytes ?? 1 << 20;
    this.#abort = () => this.return();
  }

  /** The subscription's position; pass it to `from` of another one to resume there. It covers taken records, not queued ones. */
  get tokens() {
    return [...this.#tokens.values()];
  }

  [Symbol.asyncIterator]() {
    return this;
  }

  /** Resolves to the records before those of `from: { last }` and of earlier calls, the oldest first. */
  older(limit = 50, { dropped = [] } = {}) {
    const page = this.#paging.then(() => this.#older(limit, dropped));
    this.#paging = page.catch(() => {}); // the caller gets the failure
    return page;
  }

  async #older(limit, dropped) {
    if (!this.history) throw new TailraceError('unsupported', false, 'older() needs an open subscription with from: { last }, at a node that reports its history');
    const { filter, decode, signal } = this.#options;
    const records = [];
    let rest = this.#restThrough(dropped);
    let partial = false;
    // A response ends after a time limit, so it can have fewer records than there are.
    while (rest && !partial && records.length !== limit) {
      signal?.throwIfAborted();
      const found = await this.#link.request(this.#topic, 'search', { filter, decode, rest, limit: limit - records.length });
      records.push(...found.records.map((it) => new Received(it, it.partition)));
      partial = found.unread.length > 0;
      rest = found.rest;
    }
    this.#rest = rest; // only now, so that a failed call skips nothing
    for (const { partition, offset } of records) this.#lowest.set(partition, Math.min(offset, this.#lowest.get(partition) ?? offset));
    return { records: records.reverse(), more: Boolean(rest), partial };
  }

  /** Extends the ranges that are left to search, so that they end with these records. A range is [partition, from, until, time at its end]. */
  #restThrough(dropped) {
    if (dropped.length === 0) return this.#rest;
    const ranges = new Map(this.#rest?.map((range) => [range[0], range]));
    for (const { partition, offset } of dropped) {
      const [, from = this.#lowest.get(partition) ?? 0, until = 0] = ranges.get(partition) ?? [];
      if (offset >= until) ranges.set(partition, [partition, Math.min(from, offset), offset + 1, -1]);
    }
    return [...ranges.values()];
  }

  /** Commits all taken records, for a member of a group. Resolves when the commit is durable. */
  commit() {
    return this.#next.size > 0 ? this.#commit(this.#next) : Promise.resolve();
  }

  #commit(offsets) {
    return this.#link.ask({ type: 'commit', offsets: Object.fromEntries(offsets) });
  }

  next() {
    if (!this.#started && !this.#done) this.#start();
    this.#giveBack(this.#revoked.splice(0));
    if (this.#queue.length > 0) return Promise.resolve({ value: this.#take(), done: false });
    if (this.#error) {
      const error = this.#error;
      this.#error = null;
      return Promise.reject(error);
    }
    if (this.#done) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  return(value) {
    this.#finish();
    this.#queue = [];
    return Promise.resolve({ value, done: true });
  }

  async [ASYNC_DISPOSE]() {
    await this.return();
  }

  #start() {
    this.#started = true;
    try {
      checkFrame('subscribe', this.#options, this.#options.presence?.data);
    } catch (unknown) {
      this.#done = true;
      this.#error = unknown;
      return;
    }
    const signal = this.#options.signal;
    if (signal?.aborted) {
      this.#done = true;
      return;
    }
    signal?.addEventListener('abort', this.#abort);
    this.#link.start(this);
  }

  #finish() {
    if (this.#done) return;
    this.#done = true;
    this.#options.signal?.removeEventListener('abort', this.#abort);
    if (this.#started) this.#link.stop();
    for (const { resolve } of this.#waiting.splice(0)) resolve({ value: undefined, done: true });
  }

  /** Commits and releases revoked partitions. A record counts as processed when the application requests the next one. */
  #giveBack(partitions) {
    if (partitions.length === 0) return;
    const done = [...this.#next].filter(([it]) => partitions.includes(it));
    for (const [it] of done) this.#next.delete(it);
    if (done.length > 0) this.#commit(done).catch(() => {});
    this.#link.send({ type: 'release', id: this.id, partitions });
  }

  #take() {
    const { record, token, cost, last } = this.#queue.shift();
    if (token) this.#tokens.set(record.partition, token);
    this.#next.set(record.partition, record.offset + 1);
    this.#used(1, last ? cost : 0);
    return record;
  }

  #used(records, bytes) {
    this.#takenRecords += records;
    this.#takenBytes += bytes;
    if (this.#takenRecords * 2 >= this.#records || this.#takenBytes * 2 >= this.#bytes) {
      this.#link.send({ type: 'credit', id: this.id, records: this.#takenRecords, bytes: this.#takenBytes });
      this.#takenRecords = 0;
      this.#takenBytes = 0;
    }
  }

  /** The frame that opens this subscription, or opens it again behind the last record received. */
  frame() {
    const frame = { type: 'sub', id: this.id, topic: this.#topic, from: this.#options.from ?? 'latest' };
    if (this.#options.partitions) frame.partitions = this.#options.partitions;
    for (const it of ['filter', 'mode', 'everyMs', 'presence']) if (this.#options[it]) frame[it] = this.#options[it];
    // A node of an older release reads all partitions, and so delivers the same records.
    if (this.#options.keyPartitions !== undefined && this.#link.has('keyPartitions')) frame.keyPartitions = this.#options.keyPartitions;
    if (this.#options.decode !== undefined && this.#link.has('schemas')) frame.decode = this.#options.decode;
    if (this.#options.group) {
      // As a new member, it gets uncommitted records again, unless another member does.
      frame.group = this.#options.group;
      this.#queue = [];
      this.#next.clear();
      this.#revoked = [];
    } else if (this.#received.size > 0) frame.from = { tokens: [...this.#received.values()] };
    const bytes = this.#queue.reduce((sum, it) => sum + (it.last ? it.cost : 0), 0);
    frame.credit = { records: Math.max(0, this.#records - this.#queue.length), bytes: Math.max(0, this.#bytes - bytes) };
    this.#takenRecords = 0;
    this.#takenBytes = 0;
    return frame;
  }

  #received = new Map();

  emit(event) {
    this.#options.onEvent?.(event);
  }

  fail(error) {
    this.#error = error;
    this.#done = true;
    this.#options.signal?.removeEventListener('abort', this.#abort);
    const first = this.#waiting.shift();
    if (first) {
      this.#error = null;
      first.reject(error);
    }
    for (const { resolve } of this.#waiting.splice(0)) resolve({ value: undefined, done: true });
  }

  on(frame) {
    if (this.#done) return;
    switch (frame.type) {
      case 'subbed':
        this.member = frame.member;
        if (!this.history) this.#rest = frame.history?.rest;
        this.history ??= frame.history;
        for (const [partition, { offset, token }] of Object.entries(frame.positions)) {
          this.#received.set(Number(partition), token);
          if (!this.#lowest.has(Number(partition))) this.#lowest.set(Number(partition), offset);
          if (!this.#tokens.has(Number(partition))) this.#tokens.set(Number(partition), token);
        }
        this.emit({ type: 'open', positions: frame.positions, ...(frame.history && { history: frame.history }) });
        break;
      case 'position':
        for (const [partition, { token }] of Object.entries(frame.positions)) {
          this.#received.set(Number(partition), token);
          if (this.#queue.length === 0) this.#tokens.set(Number(partition), token);
        }
        break;
      case 'assigned':
        this.#received.set(frame.partition, frame.token);
        this.emit({ type: 'assigned', partition: frame.partition, offset: frame.offset });
        break;
      case 'revoked': {
        const gone = this.#queue.filter((it) => frame.partitions.includes(it.record.partition));
        this.#queue = this.#queue.filter((it) => !gone.includes(it));
        this.#used(gone.length, gone.reduce((sum, it) => sum + (it.last ? it.cost : 0), 0));
        this.emit({ type: 'revoked', partitions: frame.partitions, lost: frame.withinMs === 0 });
        if (frame.withinMs === 0) for (const it of frame.partitions) this.#next.delete(it);
        else if (this.#next.size > 0 && this.#waiting.length === 0) this.#revoked.push(...frame.partitions);
        else this.#giveBack(frame.partitions);
        break;
      }
      case 'data':
        this.#received.set(frame.partition, frame.token);
        frame.records.forEach((it, i) => {
          const last = i === frame.records.length - 1;
          this.#queue.push({
            record: new Received(it, frame.partition),
            token: last ? frame.token : null,
            cost: frame.bytes,
            last,
          });
        });
        while (this.#waiting.length > 0 && this.#queue.length > 0) {
          this.#waiting.shift().resolve({ value: this.#take(), done: false });
        }
        break;
      case 'gap': {
        const { type, id, ...gap } = frame;
        if (this.#options.onGap) {
          this.#options.onGap(gap);
        } else {
          this.#link.stop();
          this.fail(new GapError(gap));
        }
        break;
      }
      case 'state':
        this.emit({ type: 'state', partition: frame.partition, state: frame.state });
        break;
    }
  }
}

/** A member of a share group. */
class Share {
  #topic;
  #group;
  #window;
  #link;
  #signal;
  #queue = [];
  #waiting = [];
  #started = false;
  #done = false;
  #error = null;
  /** Counts connections, as locks end with their connection. */
  #life = 0;
  /** The credit for taken records. It is granted when the application requests the next record, so no further one is locked while it works. */
  #owed = { records: 0, bytes: 0 };
  #onEvent;
  #abort = () => this.return();

  constructor(topic, options, link, id) {
    check('share', options ?? {});
    const { group, window, signal, onEvent } = options ?? {};
    this.#onEvent = onEvent;
    if (!group) throw new TailraceError('unsupported', false, "name the share group: share(topic, { group: 'mailers' })");
    this.id = id;
    this.#topic = topic;
    this.#group = group;
    this.#window = { records: 10, bytes: 1 << 20, ...window };
    this.#signal = signal;
    this.#link = link;
  }

  [Symbol.asyncIterator]() {
    return this;
  }

  next() {
    if (!this.#started && !this.#done) {
      this.#started = true;
      if (this.#signal?.aborted) this.#done = true;
      else {
        this.#signal?.addEventListener('abort', this.#abort);
        this.#link.start(this);
      }
    }
    this.#grant();
    if (this.#queue.length > 0) return Promise.resolve({ value: this.#take(), done: false });
    if (this.#error) {
      const error = this.#error;
      this.#error = null;
      return Promise.reject(error);
    }
    if (this.#done) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve, reject) => this.#waiting.push({ resolve, reject }));
  }

  /** Leaves the group. Other members get the unacknowledged records at once. */
  return(value) {
    if (!this.#done && this.#started) this.#link.stop();
    this.#end();
    return Promise.resolve({ value, done: true });
  }

  async [ASYNC_DISPOSE]() {
    await this.return();
  }

  #end() {
    this.#done = true;
    this.#life++;
    this.#queue = [];
    this.#signal?.removeEventListener('abort', this.#abort);
    for (const { resolve } of this.#waiting.splice(0)) resolve({ value: undefined, done: true });
  }

  #take() {
    const { record, cost } = this.#queue.shift();
    this.#owed.records++;
    this.#owed.bytes += cost;
    return record;
  }

  #grant() {
    if (this.#owed.records > 0) this.#link.send({ type: 'credit', id: this.id, ...this.#owed });
    this.#owed = { records: 0, bytes: 0 };
  }

  frame() {
    this.#life++;
    this.#queue = [];
    this.#owed = { records: 0, bytes: 0 };
    return { type: 'share', id: this.id, topic: this.#topic, group: this.#group, credit: this.#window };
  }

  emit(event) {
    this.#onEvent?.(event);
  }

  fail(error) {
    const first = this.#waiting.shift();
    if (first) first.reject(error);
    else this.#error = error;
    this.#end();
  }

  on(frame) {
    if (frame.type === 'subbed') this.emit({ type: 'open' });
    if (this.#done || frame.type !== 'shared') return;
    const life = this.#life;
    frame.records.forEach(({ deliveries, record: it }, i) => {
      const say = (as) => {
        const answered = life === this.#life
          ? this.#link.ask({ type: 'answer', partition: frame.partition, offsets: [it.offset], as })
          : Promise.reject(new TailraceError('not-assigned', false, 'the connection was lost or closed, and the record comes again'));
        answered.catch(() => {}); // avoids an unhandled rejection if the application ignores this promise
        return answered;
      };
      this.#queue.push({
        record: Object.assign(new Received(it, frame.partition), {
          deliveries, accept: () => say('accept'), release: () => say('release'), reject: () => say('reject'), renew: () => say('renew'),
        }),
        cost: i === 0 ? frame.bytes : 0,
      });
    });
    while (this.#waiting.length > 0 && this.#queue.length > 0) this.#waiting.shift().resolve({ value: this.#take(), done: false });
    if (this.#waiting.length > 0) this.#grant();
  }
}

/** Members of a topic or of one key. Only the newest list waits for the program, however many changes there are. */
class Presence {
  needs = 'presence';
  #topic;
  #options;
  #link;
  #join;
  #own;
  /** This client's entry. The subscription that makes it a member sends this object with each connection. */
  #entry;
  #members = new Map();
  #more = 0;
  #isNew = false;
  #waiting = [];
  #started = false;
  #done = false;
  #error = null;
  #abort = () => this.return();

  constructor(topic, options, link, id, join) {
    this.id = id;
    this.#topic = topic;
    this.#options = options;
    this.#link = link;
    this.#join = join;
    this.#entry = { data: options.data };
  }

  /** The current members, in order of arrival. */
  get members() {
    return [...this.#members.values()];
  }

  /** This client's id, if it is a member. */
  get member() {
    return this.#own?.member;
  }

  /** The number of members beyond the list. */
  get more() {
    return this.#more;
  }

  /** Replaces this client's data, or makes it a member. */
  update(data) {
    checkData(data);
    this.#entry.data = data;
    if (!this.#started || this.#done) return;
    if (this.#own && (this.#link.has('signals') || !this.#link.isOpen())) {
      this.#link.send({ type: 'update', id: this.#own.id, data });
    } else {
      // Older nodes and server-sent events have no updates, so the member leaves and joins again.
      this.#own?.return();
      this.#enter();
    }
  }

  /** Sends a signal, which is not stored, to the others that watch. Returns false if the connection cannot carry it now. */
  send(data) {
    checkData(data);
    if (this.#done || !this.#link.isOpen() || !this.#link.has('signals')) return false;
    this.#link.send({ type: 'send', topic: this.#topic, key: this.#options.key, data });
    return true;
  }

  [Symbol.asyncIterator]() {
    return this;
  }

  next() {
    if (!this.#started && !this.#done) this.#start();
    if (this.#error) {
      const error = this.#error;
      this.#error = null;
      return Promise.reject(error);
    }
    if (this.#done) return Promise.resolve({ value: undefined, done: true });
    return new Promise((resolve, reject) => {
      this.#waiting.push({ resolve, reject });
      this.#show();
    });
  }

  return(value) {
    if (!this.#done && this.#started) this.#link.stop('unwatch');
    this.#end();
    return Promise.resolve({ value, done: true });
  }

  async [ASYNC_DISPOSE]() {
    await this.return();
  }

  #start() {
    this.#started = true;
    const { signal } = this.#options;
    const { data } = this.#entry;
    try {
      checkFrame('presence', this.#options, data);
    } catch (wrong) {
      return this.fail(wrong);
    }
    if (signal?.aborted) return this.#end();
    signal?.addEventListener('abort', this.#abort);
    if (data !== undefined) this.#enter(); // joins first, so that the list includes this client
    if (!this.#done) this.#link.start(this);
  }

  #enter() {
    const { key } = this.#options;
    // A member is a subscriber. This one uses a filter that matches no record, as server-sent events have no credit to stop them.
    const filter = { ...(key !== undefined && { key }), headers: { 'of no record': '' } };
    this.#own = this.#join({ filter, presence: this.#entry, window: { records: 0, bytes: 0 }, onGap: () => {} });
    this.#own.next().catch((error) => {
      if (!this.#done) this.#link.stop('unwatch');
      this.fail(error);
    });
  }

  #end() {
    this.#done = true;
    this.#options.signal?.removeEventListener('abort', this.#abort);
    this.#own?.return();
    for (const { resolve } of this.#waiting.splice(0)) resolve({ value: undefined, done: true });
  }

  #show() {
    if (!this.#isNew || this.#waiting.length === 0) return;
    this.#isNew = false;
    this.#waiting.shift().resolve({ value: this.members, done: false });
  }

  frame() {
    const signals = this.#options.onSignal && this.#link.has('signals');
    return { type: 'watch', id: this.id, topic: this.#topic, key: this.#options.key, ...(signals && { signals }) };
  }

  emit(event) {
    this.#options.onEvent?.(event);
  }

  fail(error) {
    if (this.#done) return;
    const first = this.#waiting.shift();
    if (first) first.reject(error);
    else this.#error = error;
    this.#end();
  }

  on(frame) {
    if (this.#done) return;
    if (frame.type === 'signal') return this.#options.onSignal?.({ key: frame.key, user: frame.user, data: frame.data });
    const before = this.#members;
    this.#members = new Map(frame.type === 'present' ? frame.members.map((it) => [it.member, it]) : before);
    if (frame.type === 'joined') this.#members.set(frame.member.member, frame.member);
    if (frame.type === 'left') this.#members.delete(frame.member);
    this.#more = frame.more ?? 0;
    this.#isNew = true;
    for (const [id, member] of before) if (!this.#members.has(id)) this.emit({ type: 'left', member });
    for (const [id, member] of this.#members) if (!before.has(id)) this.emit({ type: 'joined', member });
    this.#show();
  }
}

function closed() {
  return new TailraceError('closed', false, 'this client is closed');
}

/** Encodes a key or value for a frame. It rejects values that JSON would silently drop. */
function bytes(it) {
  if (it === null || it === undefined) return null;
  if (typeof it === 'string') {
    if (/\p{Surrogate}/u.test(it)) throw unwritable('a text with half a surrogate pair has no UTF-8');
    return it;
  }
  if (it instanceof ArrayBuffer || ArrayBuffer.isView(it)) {
    const view = it instanceof ArrayBuffer ? new Uint8Array(it) : new Uint8Array(it.buffer, it.byteOffset, it.byteLength);
    let text = '';
    for (let i = 0; i < view.length; i += 8192) text += String.fromCharCode(...view.subarray(i, i + 8192));
    return { base64: btoa(text) };
  }
  if (typeof Blob !== 'undefined' && it instanceof Blob) throw unwritable('read the Blob first: await blob.arrayBuffer()');
  let json;
  try {
    json = JSON.stringify(it);
  } catch (failure) {
    throw unwritable(failure.message);
  }
  if (json === undefined || json === 'null') throw withoutJson(it);
  if (/null|\{\}/.test(json)) JSON.stringify(it, rejectLoss); // a replacer is slow, and nothing else can stand for a lost value
  return json;
}

/** JSON has null for NaN and its like, and an empty object for maps, promises and all else without fields of their own. */
function rejectLoss(name, it) {
  const isLost = typeof it === 'number' ? !Number.isFinite(it) : typeof it === 'object' && it && !['Object', 'Array', 'String', 'Number', 'Boolean'].includes(kindOf(it)) && Object.keys(it).length === 0;
  if (isLost) throw withoutJson(it, name);
  return it;
}

function kindOf(it) {
  return Object.prototype.toString.call(it).slice(8, -1);
}

function withoutJson(it, field) {
  return unwritable(`${typeof it === 'number' ? it : `a value of type ${kindOf(it)}`}${field ? ` in "${field}"` : ''} has no JSON; call, await or convert it first`);
}

/** Texts and numbers of JSON. */
const SCALARS = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*/g;

/** As JSON.parse, but a whole number that JavaScript would round becomes a string, as the node decodes those of Avro and Protobuf. */
function exact(json) {
  return JSON.parse(/\d{16}/.test(json) ? json.replace(SCALARS, (it) => (/^-?\d+$/.test(it) && !Number.isSafeInteger(Number(it)) ? `"${it}"` : it)) : json);
}

/** Marks the digits of a BigInt while they are a text. It is random, so that no text of a record has it. */
const WHOLE = `${Math.random()}${Math.random()}:`;

/** JSON that the server stores in the format of a schema. A BigInt keeps all digits. */
function jsonToEncode(it) {
  if (typeof it !== 'bigint' && (typeof it !== 'object' || it === null || it instanceof ArrayBuffer || ArrayBuffer.isView(it))) return bytes(it);
  const marked = JSON.stringify(it, (name, one) => (typeof one === 'bigint' ? WHOLE + one : one));
  return marked.includes(WHOLE) ? marked.replace(SCALARS, (one) => (one.startsWith(`"${WHOLE}`) ? one.slice(WHOLE.length + 1, -1) : one)) : bytes(it);
}

function unwritable(text) {
  return new TailraceError('invalid-record', false, text);
}

function value(it) {
  return it && typeof it === 'object' ? Uint8Array.from(atob(it.base64), (c) => c.charCodeAt(0)) : it;
}

/** @returns {[string, any][]} */
function headers(list = []) {
  return list.map(([name, it]) => [name, value(it)]);
}

let shared;

/** The gateway that this file came from. */
export const tailrace = {
  subscribe: (topic, options) => (shared ??= connect()).subscribe(topic, options),
  share: (topic, options) => (shared ??= connect()).share(topic, options),
  publish: (topic, value, options) => (shared ??= connect()).publish(topic, value, options),
  presence: (topic, options) => (shared ??= connect()).presence(topic, options),
  get: (topic, key) => (shared ??= connect()).get(topic, key),
  stream: (topic, name) => (shared ??= connect()).stream(topic, name),
  onState: (listener) => (shared ??= connect()).onState(listener),
  get state() {
    return shared?.state ?? 'idle';
  },
};
