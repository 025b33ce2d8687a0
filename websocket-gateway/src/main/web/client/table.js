// SPDX-License-Identifier: Apache-2.0
// The newest record of each key of a topic: a snapshot, and then its changes.

import { CreditWindow } from './credit.js';
import { filterToSend, testsContent } from './filter.js';
import { LogTable } from './log-table.js';
import { checkFrame } from './options.js';
import { Pages, closedTable } from './pages.js';
import { searchOf } from './query-key.js';
import { Reader } from './reader.js';
import { RowSet } from './row-set.js';
import { subFrame } from './subscription.js';

/** The least time between two results of the iteration, as each copies all rows. */
const YIELD_MS = 30;

/** After a move, a table stays "live" for this long while the new node loads it. */
const MOVED_TABLE_MS = 2_000;

/** Rows that were saved in another format are ignored. */
const SAVED_FORMAT = 1;

const ANONYMOUS = 'User:ANONYMOUS';

/** What frames say about all matching rows. A frame has only what has changed. */
const SUMMARY = ['total', 'counts', 'sums', 'next'];

export class Table extends Reader {
  /** @type {{ code: string, text: string }[]} */
  warnings = [];
  /** @type {'connecting' | 'live' | 'reconnecting' | 'failed' | 'closed'} */
  #state = 'connecting';
  #isPartial = false;
  #topic;
  #options;
  #link;
  #window;
  #shown;
  /** The snapshot that replaces those rows once it is complete. @type {RowSet | undefined} */
  #snapshot;
  /** The summary of the shown rows. @type {Record<string, any>} */
  #summary = {};
  /** The summary of the newest rows, which may be those of the snapshot. @type {Record<string, any>} */
  #newestSummary = {};
  /** Once these have rows, the table's own subscription supplies only the totals. @type {Pages | undefined} */
  #pages;
  /** The pending call of `loadMore`. @type {Promise<void> | undefined} */
  #loadingMore;
  /** Set if this table is a page of another one. @type {{ after?: string, until?: string, onChange(): void } | undefined} */
  #asPage;
  /** The user for whom the node has sent the rows. @type {import('./login.js').Login['user'] | undefined} */
  #user;
  /** Throws if the user has changed while the table was suspended. */
  #checkUser = () => {};
  /** True from restoring saved rows until the node has named the user. */
  #isUnconfirmed = false;
  #hasRestored = false;
  /** @type {string | undefined} */
  #token;
  /** Set while the page builds the table itself. @type {LogTable | undefined} */
  #log;
  /** Set if the node has refused the table for its size. @type {{ code: string, text: string } | undefined} */
  #sizeWarning;
  /** True if the node has responded to the last opening frame. */
  #isOpen = false;
  #isLoaded = false;
  #isChanged = false;
  #pause;
  #moveTimer;
  /** True if the table stays open without observers. */
  #isPinned = false;
  #hasNews = false;
  #isNotifying = false;
  /** The checks of the pending calls of `until`. @type {Set<() => void>} */
  #conditions = new Set();
  #warned = new Set();

  /** @param {import('./reader.js').Link} link */
  constructor(topic, options, link, asPage = undefined) {
    super(options, link);
    this.#asPage = asPage;
    this.#topic = topic;
    this.#options = options;
    this.#link = link;
    this.#window = new CreditWindow(options.window, link);
    this.#shown = new RowSet(options.limit);
  }

  get rows() {
    return this.#pages?.rows ?? this.#shown.list;
  }

  get size() {
    return this.#pages?.rows?.length ?? this.#shown.size;
  }

  /** @returns {'connecting' | 'live' | 'reconnecting' | 'failed' | 'closed'} */
  get state() {
    return this.#state === 'live' && this.#pages?.tables.some((it) => it.state !== 'live') ? 'reconnecting' : this.#state;
  }

  /** @returns {boolean} */
  get partial() {
    return this.#isPartial || Boolean(this.#pages?.tables.some((it) => it.partial));
  }

  get total() {
    return this.#summary.total;
  }

  get counts() {
    return this.#summary.counts;
  }

  get sums() {
    return this.#summary.sums;
  }

  get hasMore() {
    return Boolean(this.#next);
  }

  get loadingMore() {
    return this.#loadingMore !== undefined;
  }

  get moreError() {
    return this.#pages?.error;
  }

  /** The cursor of the last row, or null if no rows follow. @returns {string | null | undefined} */
  get #next() {
    return (this.#pages?.tables.at(-1) ?? this).#summary.next;
  }

  /** True if the page could build the table from a subscription. That has no order, and does not report a row that stops matching. */
  get #isPlain() {
    const { filter, orderBy, limit, total } = this.#options;
    return orderBy === undefined && limit === undefined && !total && !testsContent(filter) && !this.#asPage && !this.#hasQueryOptions;
  }

  /** True if the table has a search, an aggregate, or a filter with "or" or "and". */
  get #hasQueryOptions() {
    const { filter, countBy, sum } = this.#options;
    return Object.values({ ...searchOf(this.#options), countBy, sum, or: filter?.or, and: filter?.and }).some((it) => it !== undefined);
  }

  /** Returns the row of a key, which has any form that `publish` takes, or is a decoded key. */
  get(key) {
    return this.#pages?.rows ? this.#pages.tables.map((it) => it.get(key)).find(Boolean) : this.#shown.get(key);
  }

  /** Adds the following rows, by default as many as `limit`, and keeps them live. A call during another one joins it. */
  loadMore(count) {
    // As a listener, it gets an event.
    this.#loadingMore ??= this.#addPage(typeof count === 'number' ? count : this.#options.limit).finally(() => {
      this.#loadingMore = undefined;
      this.#onPagesChange();
    });
    this.#onPagesChange();
    return this.#loadingMore;
  }

  async #addPage(limit) {
    await this.until(() => true);
    if (this.isDone) throw this.error ?? closedTable();
    if (!this.hasMore) return;
    const { total, countBy, sum, signal, onEvent, ...options } = this.#options;
    const open = ({ after, until, limit }, onChange) => new Table(this.#topic, { ...options, limit }, this.#link.another(), { after, until, onChange });
    const pages = (this.#pages ??= new Pages(open, () => this.#onPagesChange()));
    pages.error = undefined;
    try {
      if (!Number.isInteger(limit) || limit < 1) throw new RangeError('loadMore() takes a number of rows: a whole number above 0');
      await pages.add(limit, () => this.#next);
    } catch (failure) {
      throw (pages.error = this.error ?? failure);
    }
  }

  #onPagesChange() {
    this.#onChange();
    this.deliver();
  }

  /**
   * Resolves to the first truthy result of a test, which runs whenever the table is live and has changed.
   *
   * @param {(rows: any[]) => unknown} test
   * @param {{ signal?: AbortSignal }} options
   */
  async until(test, { signal } = {}) {
    signal?.throwIfAborted();
    this.#isPinned ||= !this.isStarted;
    this.start();
    let check;
    try {
      return await new Promise((resolve, reject) => {
        check = () => {
          try {
            signal?.throwIfAborted();
            if (this.isDone) throw this.error ?? closedTable();
            const result = this.state === 'live' && test(this.rows);
            if (result instanceof Promise) throw new TypeError('the test of until() must not be async');
            if (result) resolve(result);
          } catch (failure) {
            reject(failure);
          }
        };
        this.#conditions.add(check);
        signal?.addEventListener('abort', check);
        check();
      });
    } finally {
      this.#conditions.delete(check);
      signal?.removeEventListener('abort', check);
      this.onUnobserved();
    }
  }

  /** Returns JSON data for the option `restore`; undefined while there are no rows to save. */
  save() {
    if (!this.#user || this.#snapshot) return undefined;
    return { format: SAVED_FORMAT, query: this.#query(), user: this.#user, token: this.#token, ...this.#summary, ...this.#shown.asFrame() };
  }

  #query() {
    const { filter, partitions, decode, orderBy, limit, total, countBy, sum } = this.#options;
    const further = this.#hasQueryOptions ? [searchOf(this.#options), countBy, sum] : [];
    return JSON.stringify([this.#topic, filter, partitions, decode, orderBy, limit, total, ...further]);
  }

  prepare() {
    const { restore, ...options } = this.#options;
    this.#options = { ...options, filter: filterToSend(options.filter) };
    checkFrame('table', this.#options);
    try {
      this.#checkUser();
      if (restore?.format === SAVED_FORMAT && restore.query === this.#query() && !this.#link.login.loggedOut) this.#restore(restore);
    } catch {
      this.discard(); // the rows are another user's, or the saved ones are damaged
    }
    this.#pages?.resume();
  }

  /** Shows saved rows at once if the login token names the user who saved them. Otherwise they stay hidden until the node confirms the user. */
  #restore(saved) {
    const { login } = this.#link;
    const { welcomed, claimed } = (this.#user = saved.user);
    const rows = (this.#snapshot = new RowSet(this.#options.limit));
    rows.apply(saved);
    this.#token = saved.token;
    this.#newestSummary = summaryAfter({}, saved);
    this.#isUnconfirmed = this.#hasRestored = true;
    const showIfOwn = () => {
      const isOwn = claimed ? claimed === login.user.claimed : welcomed === ANONYMOUS && !login.source;
      if (!isOwn || this.#snapshot !== rows || this.#isOpen || this.isDone) return;
      this.#showSnapshot();
      this.#setLoading();
      this.deliver();
    };
    if (claimed && login.isRenewable && !login.lastToken) login.token().then(showIfOwn, () => {}); // the connection handles a failure
    else showIfOwn();
  }

  next() {
    this.#isPinned = true;
    return super.next();
  }

  /** A plain listener has no callbacks for errors and the end, so it is called once more and can read `state`. */
  observerOf(listener) {
    const error = (failure) => {
      console.error(`tailrace: the table of ${this.#topic}: ${failure.message}`);
      listener(this.rows);
    };
    return { next: listener, error, complete: () => listener(this.rows) };
  }

  current(isRequired) {
    if (this.observers.size === 0) this.#hasNews = false;
    return isRequired || (this.#isLoaded && !this.isDone) ? this.rows : undefined;
  }

  onObserved() {
    if (this.isDone) this.#endObservers();
  }

  /** Frameworks subscribe again to the same object, so the table keeps its rows and its token. */
  onUnobserved() {
    if (this.#isPinned || this.isDone || !this.isStarted || this.observers.size + this.#conditions.size > 0) return;
    this.#checkUser = this.#link.login.guard();
    this.#isLoaded = false;
    this.#endMove();
    this.#setLoading();
    this.suspend();
    this.#pages?.suspend();
  }

  deliver() {
    super.deliver();
    this.#asPage?.onChange();
    for (const check of [...this.#conditions]) check();
    if (this.#isNotifying || this.observers.size === 0) return;
    this.#isNotifying = true;
    queueMicrotask(() => this.#notify());
  }

  #notify() {
    this.#isNotifying = this.#hasNews && this.#isLoaded && !this.isDone;
    if (!this.#isNotifying) return;
    this.#hasNews = false;
    setTimeout(() => this.#notify(), YIELD_MS);
    this.observers.next(this.rows);
  }

  /** Observers get the last change first, which after a logout removes the rows. */
  #endObservers() {
    queueMicrotask(() => {
      if (!this.isDone) return; // an observer is trying again
      if (this.#isLoaded && this.#hasNews) this.observers.next(this.rows);
      this.#hasNews = false;
      this.observers.end(this.error);
    });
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
    this.#pages?.close();
    this.#token = this.#user = this.#snapshot = this.#pages = undefined;
    this.#summary = this.#newestSummary = {};
    this.#isUnconfirmed = false;
    this.#shown = new RowSet(this.#options.limit);
    this.#onChange();
  }

  reset() {
    this.discard();
    this.#pause = this.#sizeWarning = undefined;
    this.#isPinned = this.#isLoaded = this.#isOpen = false;
    this.#setState('connecting', false);
  }

  fail(error) {
    if (this.isDone) return;
    if (error.code === 'not-authorized' && this.#hasRestored) this.discard();
    this.#state = 'failed';
    super.fail(error);
  }

  end() {
    if (this.isDone) return;
    if (this.#state !== 'failed') this.#state = 'closed';
    clearTimeout(this.#pause);
    this.#endMove();
    super.end();
    this.#pages?.close();
    this.deliver();
    this.#endObservers();
  }

  onLost() {
    this.#sizeWarning = undefined;
    this.#setState('reconnecting');
    this.deliver();
    super.onLost();
  }

  /** Returns true if the table opens again after this error. @param {{ code: string, text: string }} error */
  recoversFrom({ code, text }) {
    if (code === 'limit' && !this.#log && this.#isPlain) this.#sizeWarning = { code: 'memory', text: `the page loads the topic's whole history, because ${text}` };
    else if (code === 'not-authorized' && this.#isOpen) this.discard(); // the new token may still open some keys
    else return false;
    this.#setLoading();
    this.deliver();
    return true;
  }

  frame() {
    if (this.#isUnconfirmed && (!this.#user.welcomed || this.#user.welcomed !== this.#link.login.user.welcomed)) {
      this.discard();
      this.deliver();
    }
    this.#isUnconfirmed = false;
    /** @type {Record<string, any>} */
    const frame = { ...subFrame(this.#topic, this.#options, this.#link), credit: this.#window.open() };
    this.#isOpen = false;
    this.#endMove();
    if (this.hasMoved) this.#moveTimer = setTimeout(() => this.#onSlowMove(), MOVED_TABLE_MS);
    this.#log = this.#sizeWarning ? new LogTable() : undefined;
    const { orderBy, limit, total, countBy, sum, expiring = false } = this.#options;
    // A node that has refused the table for its size has already checked the retention.
    if (!this.#sizeWarning) frame.expiring = expiring;
    if (this.#log) return { ...frame, from: 'earliest', mode: this.#options.everyMs ? 'sample' : 'latest-per-key' };
    if (limit > 0) frame.next = true;
    const { after, until } = this.#asPage ?? {};
    return { ...frame, type: 'table', token: this.#token, orderBy, limit, total, countBy, sum, ...searchOf(this.#options), after, until, tokenSuffix: true };
  }

  on(frame) {
    if (!this.#log && frame.type !== 'rows') return;
    const opens = !this.#isOpen;
    this.#isOpen = true;
    this.#user = this.#link.login.user;
    if (frame.warnings || opens) this.#warn(frame.warnings ?? (this.#sizeWarning ? [this.#sizeWarning] : []));
    this.#apply(this.#log?.translate(frame) ?? frame);
    if (frame.type === 'rows') this.#window.use(frame.rows.length + frame.removed.length, frame.bytes);
    if (frame.type === 'data') this.#window.use(frame.records.length, frame.bytes);
    this.deliver();
    if (opens) this.emit({ type: 'open' });
  }

  #apply(frame) {
    const { reset, state, token, tokenSuffix } = frame;
    if (reset) this.#snapshot = new RowSet(this.#options.limit);
    const isChanged = (this.#snapshot ?? this.#shown).apply(frame);
    this.#token = tokenSuffix === undefined ? token : this.#token + tokenSuffix;
    this.#newestSummary = summaryAfter(this.#newestSummary, frame);
    if (!this.#snapshot && (isChanged || this.#newestSummary !== this.#summary)) {
      this.#summary = this.#newestSummary;
      this.#onChange();
    }
    if (state === 'loading') return void (this.#moveTimer ?? this.#setLoading());
    this.#endMove();
    if (this.#snapshot) this.#showSnapshot();
    this.#isLoaded = true;
    this.#setState('live', state === 'partial');
  }

  #showSnapshot() {
    this.#shown = this.#snapshot;
    this.#shown.sortByTime();
    this.#snapshot = undefined;
    this.#summary = this.#newestSummary;
    this.#isLoaded = true;
    this.#onChange();
  }

  /** @param {Table['warnings']} warnings */
  #warn(warnings) {
    if (JSON.stringify(warnings) === JSON.stringify(this.warnings)) return;
    this.warnings = warnings;
    this.#onChange();
    for (const { code, text } of warnings) {
      if (!this.#warned.has(code) && !this.#asPage) console.warn(`tailrace: the table of ${this.#topic}: ${text}`);
      this.#warned.add(code);
    }
  }

  #onChange() {
    this.#isChanged = this.#hasNews = true;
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
  #setState(state, partial = this.#isPartial) {
    if (state !== this.#state || partial !== this.#isPartial) this.#onChange();
    this.#state = state;
    this.#isPartial = partial;
  }
}

/** Returns the same object unless the frame changes it. */
function summaryAfter(summary, frame) {
  const changed = SUMMARY.filter((name) => frame[name] !== undefined && JSON.stringify(frame[name]) !== JSON.stringify(summary[name]));
  return changed.length === 0 ? summary : { ...summary, ...Object.fromEntries(changed.map((name) => [name, frame[name]])) };
}
