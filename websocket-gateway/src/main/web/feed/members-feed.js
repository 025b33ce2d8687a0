// SPDX-License-Identifier: Apache-2.0
// The view of the members of a topic or key.

export const NO_MEMBERS = { members: [], member: undefined, more: 0, state: 'connecting', error: undefined };

export class MembersFeed {
  #presence;
  #sink;
  #isFailed = false;

  /**
   * @param {any} client
   * @param {string} topic
   * @param {object} options
   * @param {boolean} wantsSignals
   * @param {import('./shared-feed.js').Sink} sink
   */
  constructor(client, topic, options, wantsSignals, sink) {
    this.#sink = sink;
    const onEvent = (event) => {
      if (event.type === 'reconnecting') sink.update({ state: 'reconnecting' });
      sink.emit('onEvent', event);
    };
    const onSignal = wantsSignals ? (signal) => sink.emit('onSignal', signal) : undefined;
    this.#presence = client.presence(topic, { ...options, onEvent, onSignal, signal: sink.signal });
    this.#read();
  }

  /** @param {object} data */
  setData(data) {
    try {
      this.#presence.update(data);
    } catch (error) {
      this.#fail(error);
    }
  }

  /** @param {object} data */
  send(data) {
    return this.#presence.send(data);
  }

  async #read() {
    const presence = this.#presence;
    try {
      for await (const members of presence) this.#sink.update({ members, member: presence.member, more: presence.more, state: 'live' });
      if (!this.#isFailed) this.#sink.update({ state: 'closed' });
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error) {
    this.#isFailed = true;
    this.#presence.return();
    this.#sink.update({ state: 'failed', error });
  }
}
