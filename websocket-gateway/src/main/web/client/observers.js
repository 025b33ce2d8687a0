// SPDX-License-Identifier: Apache-2.0
// The listeners and observers of a reader, by the conventions of Svelte's stores and of RxJS.

/** @typedef {{ next?(value: any): void, error?(error: Error): void, complete?(): void }} Observer */

export class Observers {
  /** @type {Set<{ observer: Observer }>} */
  #all = new Set();
  #onEmpty;

  /** @param {() => void} onEmpty called when the last one unsubscribes */
  constructor(onEmpty) {
    this.#onEmpty = onEmpty;
  }

  get size() {
    return this.#all.size;
  }

  /**
   * Returns the function that unsubscribes. Svelte calls it, and RxJS and Angular call its method.
   *
   * @param {Observer} observer
   * @param {any} current the value that the observer gets at once, unless it is undefined
   */
  add(observer, current) {
    const entry = { observer };
    this.#all.add(entry);
    if (current !== undefined) isolated(() => observer.next?.(current));
    const unsubscribe = () => void (this.#all.delete(entry) && this.#all.size === 0 && this.#onEmpty());
    return Object.assign(unsubscribe, { unsubscribe });
  }

  next(value) {
    for (const entry of [...this.#all]) if (this.#all.has(entry)) isolated(() => entry.observer.next?.(value));
  }

  /** @param {Error | undefined} error */
  end(error) {
    const all = [...this.#all];
    this.#all.clear();
    for (const { observer } of all) {
      if (error && !observer.error) console.error(`tailrace: ${error.message}`);
      isolated(() => (error ? observer.error?.(error) : observer.complete?.()));
    }
  }
}

/** An error of the application is reported as uncaught, without affecting other observers. */
function isolated(call) {
  try {
    call();
  } catch (failure) {
    queueMicrotask(() => {
      throw failure;
    });
  }
}
