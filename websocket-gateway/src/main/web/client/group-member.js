// SPDX-License-Identifier: Apache-2.0
// A subscription in a consumer group. Before a move, it gives up its partitions as in a rebalance.

import { Subscription } from './subscription.js';

export class GroupMember extends Subscription {
  #link;
  /** The assigned partitions. Each has its first offset until the application takes a record. @type {Map<number, number | undefined>} */
  #assigned = new Map();
  #isProcessing = false;
  #isLeaving = false;

  /** @param {import('./reader.js').Link} link */
  constructor(topic, options, link) {
    super(topic, options, link);
    this.#link = link;
  }

  take() {
    const record = super.take();
    this.#isProcessing = record !== undefined;
    if (record) this.#assigned.set(record.partition, undefined);
    return record;
  }

  frame() {
    this.#assigned.clear();
    this.#isLeaving = false;
    return super.frame();
  }

  on(frame) {
    if (frame.type === 'assigned') this.#assigned.set(frame.partition, frame.offset);
    if (frame.type === 'revoked') for (const it of frame.partitions) this.#assigned.delete(it);
    if (frame.type !== 'data' || !this.#isLeaving) super.on(frame);
  }

  /** Returns true once the application has processed its last record, which is then being committed. */
  finish() {
    this.#isLeaving = true;
    // Without a committed offset, the next owner of a partition could begin at a later "latest".
    const untouched = [...this.#assigned].filter(([, offset]) => offset !== undefined);
    if (untouched.length > 0) this.#link.ask({ type: 'commit', offsets: Object.fromEntries(untouched) }).catch(() => {}); // as after a break
    if (this.#assigned.size > 0) this.on({ type: 'revoked', partitions: [...this.#assigned.keys()] });
    return !this.#isProcessing;
  }
}
