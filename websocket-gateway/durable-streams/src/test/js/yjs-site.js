// SPDX-License-Identifier: Apache-2.0
// @ts-check
// node yjs-site.js URL: starts the stock Yjs server in front of a node, serves a page from another origin, and prints its address.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { YjsServer } from '@durable-streams/y-durable-streams/server';
import { build } from 'vite';

/** @type {any} */
const [bundle] = await build({ configFile: false, logLevel: 'error', build: { write: false, minify: false, lib: { entry: 'yjs-page.js', formats: ['es'] } } });
const yjs = await new YjsServer({ dsServerUrl: process.argv[2] }).start();
const site = createServer((request, response) => {
  const isScript = request.url === '/page.js';
  response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html');
  response.end(isScript ? bundle.output[0].code : '<!doctype html><meta charset="utf-8"><script type="module" src="/page.js"></script>');
}).listen(0, '127.0.0.1');
await once(site, 'listening');
console.log(`Open http://127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (site.address()).port}/?server=${yjs}`);
