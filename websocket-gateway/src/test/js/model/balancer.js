// SPDX-License-Identifier: Apache-2.0
// Chooses the node for each connection of the model's pages, as a load balancer with health checks does.

import { setTimeout as sleep } from 'node:timers/promises';

const CHECK_MS = 300;

export class Balancer {
  #nodes;
  #turn = 0;
  #isClosed = false;

  constructor(urls) {
    this.#nodes = urls.map((url) => ({ url: new URL(url), isReady: true }));
    if (urls.length > 1) for (const node of this.#nodes) this.#check(node);
  }

  /** Returns the URL of the next ready node, or of any node if none is ready. */
  next() {
    const ready = this.#nodes.filter((it) => it.isReady);
    const nodes = ready.length > 0 ? ready : this.#nodes;
    return nodes[this.#turn++ % nodes.length].url;
  }

  async #check(node) {
    while (!this.#isClosed) {
      node.isReady = await fetch(new URL('readyz', node.url), { method: 'HEAD' }).then((it) => it.ok, () => false);
      await sleep(CHECK_MS);
    }
  }

  close() {
    this.#isClosed = true;
  }
}
