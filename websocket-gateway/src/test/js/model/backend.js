// SPDX-License-Identifier: Apache-2.0
// The site's backend in the page's model: the node's HTTP API, and Kafka's stock clients in ModelBackend.

import assert from 'node:assert/strict';

async function request(url, method, body) {
  const response = await fetch(url, { method, headers: { authorization: `Basic ${btoa('shop:secret')}`, 'content-type': 'application/json' }, body: JSON.stringify(body) });
  const text = await response.text();
  assert.ok(response.ok, `${method} ${url}: ${text}`);
  return JSON.parse(text);
}

export class Backend {
  constructor(nodeUrl, kafkaUrl) {
    this.nodeUrl = nodeUrl;
    this.kafkaUrl = kafkaUrl;
  }

  http(path, body, method = 'POST') {
    return request(`${this.nodeUrl}v1/${path}`, method, body);
  }

  kafka(operation, body) {
    return request(this.kafkaUrl + operation, 'POST', body);
  }
}
