// SPDX-License-Identifier: Apache-2.0
// The application's listeners for one kind of event.

/** @template T */
export class Listeners {
  /** @type {Set<(event: T) => void>} */
  #all = new Set();

  /** Returns a function that removes the listener. @param {(event: T) => void} listener */
  add(listener) {
    this.#all.add(listener);
    return () => void this.#all.delete(listener);
  }

  /** Listeners run later, so that one which throws or calls the client cannot interrupt a transition. @param {T} event */
  emit(event) {
    for (const listener of this.#all) queueMicrotask(() => this.#all.has(listener) && listener(event));
  }
}
