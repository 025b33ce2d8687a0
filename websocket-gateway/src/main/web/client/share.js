// SPDX-License-Identifier: Apache-2.0
// A member of a share group.

import { TailraceError } from './errors.js';
import { check } from './options.js';
import { Reader } from './reader.js';
import { Received } from './record.js';
import { ShareAnswers } from './share-answers.js';

export class Share extends Reader {
  #topic;
  #group;
  #window;
  #link;
  #queue = [];
  /** Counts connections, as locks end with their connection. */
  #life = 0;
  /** The credit for taken records. It is granted when the application requests the next record, so no further one is locked while it works. */
  #owed = { records: 0, bytes: 0 };
  /** The records that the application has taken and not yet answered, with the time at which each lock ends. @type {Map<object, number>} */
  #inWork = new Map();
  /** @type {ShareAnswers | undefined} */
  #answers;
  #isLeaving = false;
  #isStopped = false;

  /** @param {import('./reader.js').Link} link */
  constructor(topic, options, link) {
    super(options, link);
    check('share', options);
    const { group, window } = options;
    if (!group) throw new TailraceError('unsupported', false, "name the share group: share(topic, { group: 'mailers' })");
    this.#topic = topic;
    this.#group = group;
    this.#window = { records: 10, bytes: 1 << 20, ...window };
    this.#link = link;
  }

  next() {
    this.#grant();
    return super.next();
  }

  /** Leaves the group. Other members get the unacknowledged records at once. */
  end() {
    this.#answers?.flush();
    this.#life++;
    this.#queue = [];
    super.end();
  }

  take() {
    if (this.#queue.length === 0 || this.#isStopped) return undefined;
    const { record, cost, lockMs } = this.#queue.shift();
    this.#dropExpired();
    this.#inWork.set(record, performance.now() + lockMs);
    this.#owed.records++;
    this.#owed.bytes += cost;
    return record;
  }

  /**
   * Locks end with their connection, so before a move the member takes no more. Returns true once the application has answered its records.
   *
   * @param {boolean} isLate true if it should begin no further record
   */
  finish(isLate) {
    this.#isLeaving = true;
    this.#isStopped = isLate;
    this.#answers?.flush();
    this.#dropExpired();
    return this.#inWork.size === 0 && (isLate || this.#queue.length === 0);
  }

  /** An application need not answer a record. */
  #dropExpired() {
    for (const [record, until] of this.#inWork) {
      if (until > performance.now()) return;
      this.#inWork.delete(record);
    }
  }

  /** Returns credit to the node. Each grant causes a fetch, so it is deferred until half of the window is used or the queue is empty. */
  #grant() {
    if (this.#queue.length > 0 && 2 * this.#owed.records < this.#window.records && 2 * this.#owed.bytes < this.#window.bytes) return;
    if (this.#owed.records > 0 && !this.#isLeaving) this.#link.send({ type: 'credit', id: this.id, ...this.#owed });
    this.#owed = { records: 0, bytes: 0 };
  }

  frame() {
    const life = ++this.#life;
    this.#answers = new ShareAnswers((frame) => (life === this.#life
      ? this.#link.ask(frame)
      : Promise.reject(new TailraceError('not-assigned', false, 'the connection was lost or closed, and the record comes again'))));
    this.#queue = [];
    this.#owed = { records: 0, bytes: 0 };
    this.#inWork.clear();
    this.#isLeaving = this.#isStopped = false;
    return { type: 'share', id: this.id, topic: this.#topic, group: this.#group, credit: this.#window };
  }

  on(frame) {
    if (frame.type === 'subbed') this.emit({ type: 'open' });
    if (frame.type !== 'shared') return;
    const answers = /** @type {ShareAnswers} */ (this.#answers);
    frame.records.forEach(({ deliveries, record: it }, i) => {
      const record = new Received(it, frame.partition);
      const say = (as) => {
        if (this.#inWork.delete(record) && as === 'renew') this.#inWork.set(record, performance.now() + frame.lockMs);
        const answered = answers.add(frame.partition, it.offset, as);
        answered.catch(() => {}); // avoids an unhandled rejection if the application ignores this promise
        return answered;
      };
      this.#queue.push({
        record: Object.assign(record, {
          deliveries, accept: () => say('accept'), release: () => say('release'), reject: () => say('reject'), renew: () => say('renew'),
        }),
        cost: i === 0 ? frame.bytes : 0,
        lockMs: frame.lockMs,
      });
    });
    this.deliver();
    if (this.isAwaited) this.#grant();
  }
}
