// SPDX-License-Identifier: Apache-2.0
// A page of the model: the real client and its feeds, behind a network that can be cut.

import { once } from 'node:events';
import { createConnection, createServer } from 'node:net';
import { WebSocket } from 'ws';
import { connect } from '../../../main/web/client.js';
import { follow } from '../../../main/web/feed.js';
import { VIEWS } from './views.js';

/** Fails as behind a proxy that blocks upgrades. */
class BlockedWebSocket {
  constructor() {
    setTimeout(() => this.onclose?.({ code: 1006 }));
  }

  close() {}
}

export class Page {
  isOnline = true;
  /** For each view: `shown` is its current state, and `firstLive` the state in which it last became live. */
  feeds;
  #sockets = new Set();
  #proxy;
  #topics;

  async open({ balancer, topics, token, usesFallback, views = VIEWS }) {
    this.feeds = views.map((view) => ({ view }));
    this.#topics = topics;
    this.#proxy = createServer({ noDelay: true }, (inbound) => {
      if (!this.isOnline) return void inbound.resetAndDestroy();
      const { hostname, port } = balancer.next();
      const outbound = createConnection({ host: hostname, port, noDelay: true });
      this.#forward(inbound, outbound);
      this.#forward(outbound, inbound);
    });
    await once(this.#proxy.listen(0, '127.0.0.1'), 'listening');
    this.client = connect(`http://127.0.0.1:${this.#proxy.address().port}/v1/socket`, { token, WebSocket: usesFallback ? BlockedWebSocket : WebSocket });
    for (const feed of this.feeds) this.mount(feed);
    return this;
  }

  #forward(from, to) {
    this.#sockets.add(from);
    from.on('error', () => to.destroy()).on('close', () => this.#sockets.delete(from)).pipe(to);
  }

  mount(feed) {
    feed.stop?.();
    feed.shown = { state: 'connecting', records: [] };
    feed.stop = follow(this.client, this.#topics[feed.view.topic], feed.view.options, (next) => {
      if (next.state === 'live' && feed.shown.state !== 'live') feed.firstLive = next;
      feed.shown = next;
    });
  }

  cut() {
    for (const socket of this.#sockets) socket.destroy();
  }

  close() {
    for (const feed of this.feeds) feed.stop();
    this.client.close();
    this.#proxy.close();
    this.cut();
  }
}
