// SPDX-License-Identifier: Apache-2.0
// The site's backend in the page's model: the node's HTTP API, and Kafka's stock clients in ModelBackend.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { Faults } from './faults.js';

const RETRY_MS = 60_000;

/** What a repeated request gets if an earlier attempt has created, grown or deleted the topic. */
const DONE_BEFORE = { POST: 409, DELETE: 404 };

async function request(url, method, body, retryMs) {
  const deadline = performance.now() + retryMs;
  for (let attempt = 0; ; attempt++) {
    const response = await fetch(url, { method, headers: { authorization: `Basic ${btoa('shop:secret')}`, 'content-type': 'application/json' }, body: JSON.stringify(body) });
    const text = await response.text();
    if (response.ok || (attempt > 0 && response.status === DONE_BEFORE[method])) return JSON.parse(text);
    assert.ok(response.status >= 500 && performance.now() < deadline, `${method} ${url}: ${text}`);
    await sleep(250);
  }
}

export class Backend {
  #nodeUrl;
  #kafkaUrl;
  #retryMs;
  #gateways;
  faults = new Faults(() => request(`${this.#kafkaUrl}disturb`, 'POST', {}, 0));

  /** In a cluster, nodes fail, and so the backend repeats its requests. A write may then be stored twice. */
  constructor(nodeUrl, kafkaUrl, gateways) {
    this.#nodeUrl = nodeUrl;
    this.#kafkaUrl = kafkaUrl;
    this.#gateways = gateways;
    this.isCluster = gateways.length > 0;
    this.#retryMs = this.isCluster ? RETRY_MS : 0;
  }

  http(path, body, method = 'POST') {
    return request(`${this.#nodeUrl}v1/${path}`, method, body, this.#retryMs);
  }

  kafka(operation, body) {
    return request(this.#kafkaUrl + operation, 'POST', body, this.#retryMs);
  }

  /** Fails an assertion unless the backend's node has heard of a topic's new partitions. */
  async checkPartitions(topic, count) {
    await this.http(`topics/${topic}/records?partition=${count - 1}&last=1`, undefined, 'GET');
  }

  /** Fails an assertion unless all gateways have heard of a topic. */
  async checkKnown(topic) {
    for (const url of this.#gateways) await request(`${url}v1/admin/topics/${topic}`, 'GET', undefined, 0);
  }
}
