// SPDX-License-Identifier: Apache-2.0
// The newest record of each key of a topic: a snapshot, and then its changes.

import { CreditWindow } from './credit.js';
import { bytes, textOrBytes } from './encoding.js';
import { LogTable } from './log-table.js';
import { checkFrame } from './options.js';
import { Reader } from './reader.js';
import { Received } from './record.js';
import { rowId } from './row-key.js';
import { subFrame } from './subscription.js';

/** The least time between two results of the iteration, as each copies all rows. */
const YIELD_MS = 30;

/** After a move, a table stays "live" for this long while the new node loads it. */
const MOVED_TABLE_MS = 2_000;

export class Table extends Reader {
  /** @type {'connecting' | 'live' | 'reconnecting' | 'failed' | 'closed'} */
  state = 'connecting';
  partial = false;
  #topic;
  #options;
  #link;
  #window;
  /** The row that changed last is at the end. @type {Map<string | null, Received>} */
  #shown = new Map();
  /** The snapshot that replaces those rows once it is complete. @type {Map<string | null, Received> | undefined} */
  #snapshot;
  /** The shown rows as an array, until they change. @type {Received[] | undefined} */
  #rows;
  /** @type {string | undefined} */
  #token;
  /** Set while the page builds the table itself. @type {LogTable | undefined} */
  #log;
  #exceedsNode = false;
  /** True if the node has responded to the last opening frame. */
  #isOpen = false;
  #isLoaded = false;
  #isChanged = false;
  #pause;
  #moveTimer;

  /** @param {import('./reader.js').Link} link */
  constructor(topic, options, link) {
    super(options, link);
    this.#topic = topic;
    this.#options = options;
    this.#link = link;
    this.#window = new CreditWindow(options.window, link);
  }

  get rows() {
    return (this.#rows ??= [...this.#shown.values()]);
  }

  get size() {
    return this.#shown.size;
  }

  /** Returns the row of a key, which has any form that `publish` takes. */
  get(key) {
    const stored = textOrBytes(bytes(key));
    // The node sends a key as text if it is UTF-8.
    return this.#shown.get(rowId(stored instanceof Uint8Array ? textIfUtf8(stored) : stored));
  }

  prepare() {
    checkFrame('table', this.#options);
  }

  take() {
    if (!this.#isLoaded || !this.#isChanged || this.isDone || this.#pause !== undefined) return undefined;
    this.#isChanged = false;
    this.#pause = setTimeout(() => {
      this.#pause = undefined;
      this.deliver();
    }, YIELD_MS);
    return this.rows;
  }

  discard() {
    this.#token = undefined;
    this.#show(new Map());
  }

  fail(error) {
    if (!this.isDone) this.state = 'failed';
    super.fail(error);
  }

  end() {
    if (this.state !== 'failed') this.state = 'closed';
    clearTimeout(this.#pause);
    this.#endMove();
    super.end();
  }

  onLost() {
    this.#exceedsNode = false;
    this.#setState('reconnecting');
    this.deliver();
    super.onLost();
  }

  /** Returns true if the table opens again after this error. @param {{ code: string }} error */
  recoversFrom({ code }) {
    if (code === 'limit' && !this.#log) this.#exceedsNode = true;
    else if (code === 'not-authorized' && this.#isOpen) this.discard(); // the new token may still open some keys
    else return false;
    this.#setLoading();
    this.deliver();
    return true;
  }

  frame() {
    const frame = { ...subFrame(this.#topic, this.#options, this.#link), credit: this.#window.open() };
    this.#isOpen = false;
    this.#endMove();
    if (this.hasMoved) this.#moveTimer = setTimeout(() => this.#onSlowMove(), MOVED_TABLE_MS);
    this.#log = this.#link.has('table') && !this.#exceedsNode ? undefined : new LogTable(this.#options.filter);
    if (this.#log) return { ...frame, from: 'earliest', mode: this.#options.everyMs ? 'sample' : 'latest-per-key' };
    return { ...frame, type: 'table', token: this.#token };
  }

  on(frame) {
    if (!this.#log && frame.type !== 'rows') return;
    const opens = !this.#isOpen;
    this.#isOpen = true;
    this.#apply(this.#log?.translate(frame) ?? frame);
    if (frame.type === 'rows') this.#window.use(frame.rows.length + frame.removed.length, frame.bytes);
    if (frame.type === 'data') this.#window.use(frame.records.length, frame.bytes);
    this.deliver();
    if (opens) this.emit({ type: 'open' });
  }

  #apply({ reset, rows, removed, state, token }) {
    if (reset) this.#snapshot = new Map();
    const target = this.#snapshot ?? this.#shown;
    let isChanged = false;
    for (const key of removed) isChanged = target.delete(rowId(textOrBytes(key))) || isChanged;
    for (const row of rows) {
      const id = rowId(textOrBytes(row.key));
      const before = target.get(id);
      if (before && before.partition === row.partition && before.offset === row.offset && before.timestamp === row.timestamp) continue;
      target.delete(id);
      target.set(id, new Received(row, row.partition));
      isChanged = true;
    }
    this.#token = token;
    if (isChanged && !this.#snapshot) this.#show(target);
    if (state === 'loading') return void (this.#moveTimer ?? this.#setLoading());
    this.#endMove();
    if (this.#snapshot) this.#show(new Map([...target].sort(([, a], [, b]) => a.timestamp - b.timestamp || a.partition - b.partition || a.offset - b.offset)));
    this.#isLoaded = true;
    this.#setState('live', state === 'partial');
  }

  /** @param {Map<string | null, Received>} rows */
  #show(rows) {
    this.#shown = rows;
    this.#snapshot = this.#rows = undefined;
    this.#isChanged = true;
  }

  #onSlowMove() {
    this.#endMove();
    this.#setLoading();
    this.deliver();
  }

  #endMove() {
    clearTimeout(this.#moveTimer);
    this.#moveTimer = undefined;
  }

  #setLoading() {
    this.#setState(this.#isLoaded ? 'reconnecting' : 'connecting');
  }

  /** @param {Table['state']} state */
  #setState(state, partial = this.partial) {
    this.#isChanged ||= state !== this.state || partial !== this.partial;
    this.state = state;
    this.partial = partial;
  }
}

/** @param {Uint8Array} key */
function textIfUtf8(key) {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(key);
  } catch {
    return key;
  }
}
