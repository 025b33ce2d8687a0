// SPDX-License-Identifier: Apache-2.0
// The view of a table.

import { checkLimit } from './view.js';

export class TableFeed {
  #table;
  #limit;
  #sink;

  /**
   * @param {any} client
   * @param {string} topic
   * @param {Record<string, any>} options those of a subscription. A table needs no `keyPartitions`, as it has only one position
   * @param {import('./shared-feed.js').Sink} sink
   */
  constructor(client, topic, { limit, from, mode, group, keyPartitions, presence, ...options }, sink) {
    // Without an order, the limit keeps the rows that changed last. Only the page knows those.
    if (options.orderBy !== undefined || (limit === 0 && options.total)) options.limit = limit;
    else checkLimit((this.#limit = limit));
    this.#sink = sink;
    const { signal } = sink;
    this.#table = client.table(topic, { ...options, signal, onEvent: (event) => this.#onEvent(event) });
    const read = this.#read();
    // Only a subscription can be a member. This one has no credit.
    const member = presence && client.subscribe(topic, { filter: options.filter, presence, window: { records: 0, bytes: 0 }, signal, onGap: () => {} }).next();
    Promise.all([read, member]).catch((error) => {
      this.#table.fail(error);
      this.#show({ error, loading: false });
    });
  }

  until(test, options) {
    return this.#table.until(test, options);
  }

  save() {
    return this.#table.save();
  }

  async #read() {
    for (let isDone = false; !isDone; this.#show({ loading: false })) isDone = (await this.#table.next()).done;
  }

  #onEvent(event) {
    if (this.#table.state !== 'live') this.#show();
    this.#sink.emit('onEvent', event.type === 'open' ? { ...event, positions: {} } : event);
  }

  #show(change) {
    const { rows, state, partial, total, warnings } = this.#table;
    this.#sink.update({ records: rows.length > this.#limit ? rows.slice(-this.#limit) : rows, state, partial, total, warnings, ...change });
  }
}
