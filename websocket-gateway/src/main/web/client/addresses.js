// SPDX-License-Identifier: Apache-2.0
// The nodes that a client knows, and the order in which it tries them.

export class Addresses {
  /** The addresses that the application gave. */
  given;
  /** The given addresses and those that a node has named. */
  all;
  /** The address that has responded to the last HTTP request. @type {string | undefined} */
  forHttp;
  #turn = 0;

  /** @param {string[]} urls */
  constructor(urls) {
    this.given = this.all = shuffled(urls);
  }

  get current() {
    return this.all[this.#turn % this.all.length];
  }

  advance() {
    this.#turn++;
  }

  /** Makes `url` the address after the next `advance`, and that of HTTP requests. @param {string} url */
  prefer(url) {
    this.#turn = this.all.indexOf(url) + this.all.length - 1;
    this.forHttp = url;
  }

  /** Returns the addresses for a move. The current one comes last, as it may be that of a load balancer. @param {string[]} nodes */
  targets(nodes) {
    return [...new Set([...shuffled(this.#usable(nodes)), ...this.all.filter((it) => it !== this.current), this.current])];
  }

  /** @param {string[]} nodes */
  #usable(nodes) {
    return nodes.filter((it) => it.split(':')[0] === this.current.split(':')[0]);
  }

  /** Stores the failover addresses: the other nodes first, and this one last. @param {string[]} nodes */
  learn(nodes, here = this.current) {
    const others = new Set([...this.given, ...this.#usable(nodes)]);
    others.delete(here);
    this.all = [here, ...shuffled([...others])];
    this.#turn = 0;
  }
}

/** Shuffles the addresses, so that the clients of a stopping node spread over the others. */
function shuffled(list) {
  return list.map((it) => ({ it, at: Math.random() })).sort((a, b) => a.at - b.at).map(({ it }) => it);
}
