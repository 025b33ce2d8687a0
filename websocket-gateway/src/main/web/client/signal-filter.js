// SPDX-License-Identifier: Apache-2.0
// While a client has two connections, each signal arrives on both, and its own signals come back on the other one.

const DUPLICATE_MS = 1_000;

/** Signals have no ids. So one counts as a duplicate if an equal one has just passed on another connection. */
export class SignalFilter {
  #until = -Infinity;
  /** The oldest entry comes first. @type {Map<string, { connection: number, at: number }>} */
  #recent = new Map();

  /** Turns the filter on for a move. @param {number} withinMs */
  enable(withinMs) {
    this.#until = Math.max(this.#until, performance.now() + withinMs + DUPLICATE_MS);
  }

  /** @param {any} frame @param {number} connection */
  onSent(frame, connection) {
    if (this.#isEnabled()) this.#add(JSON.stringify(frame.data), connection);
  }

  /** @param {any} frame @param {number} connection */
  passes(frame, connection) {
    if (!this.#isEnabled()) return true;
    const text = JSON.stringify([frame.id, frame.key, frame.user, frame.data]);
    if ([text, JSON.stringify(frame.data)].some((it) => (this.#recent.get(it)?.connection ?? connection) !== connection)) return false;
    this.#add(text, connection);
    return true;
  }

  #add(text, connection) {
    this.#recent.delete(text);
    this.#recent.set(text, { connection, at: performance.now() });
  }

  /** Also drops the expired entries. */
  #isEnabled() {
    const now = performance.now();
    for (const [text, { at }] of this.#recent) {
      if (now - at < DUPLICATE_MS) break;
      this.#recent.delete(text);
    }
    return now < this.#until;
  }
}
