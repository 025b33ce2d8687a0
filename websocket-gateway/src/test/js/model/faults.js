// SPDX-License-Identifier: Apache-2.0
// Lets the running seeds share each fault of the cluster, which takes far longer than their steps.

export class Faults {
  #inject;
  #seeds = 0;
  #waiting = [];

  /** @param {() => Promise<unknown>} inject begins a fault, and resolves when all nodes are back */
  constructor(inject) {
    this.#inject = inject;
  }

  join() {
    this.#seeds++;
  }

  leave() {
    this.#seeds--;
    setTimeout(() => this.#beginIfAllWait()); // the next seed joins first
  }

  /** Runs the steps during the next fault, and resolves when both have ended. */
  async during(steps) {
    const { over } = await new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#beginIfAllWait();
    });
    for (const it of await Promise.allSettled([over, steps()])) if (it.status === 'rejected') throw it.reason;
  }

  #beginIfAllWait() {
    if (this.#seeds === 0 || this.#waiting.length < this.#seeds) return;
    const over = this.#inject();
    for (const resolve of this.#waiting.splice(0)) resolve({ over });
  }
}
