// SPDX-License-Identifier: Apache-2.0
// The script of the page that yjs-site.js serves. Tests call what it defines.
import { DurableStream, IdempotentProducer } from '@durable-streams/client';
import { YjsProvider } from '@durable-streams/y-durable-streams';
import * as Y from 'yjs';

const baseUrl = `${new URLSearchParams(location.search).get('server')}/v1/yjs/test`;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

async function until(condition) {
  while (!(await condition())) await sleep(50);
}

/** Opens a document, and returns when the provider says that it is in sync. */
async function openDocument(docId, options) {
  const doc = new Y.Doc();
  const provider = new YjsProvider({ doc, baseUrl, docId, ...options });
  await until(() => provider.synced);
  const text = doc.getText('text');
  return { text, provider, type: (more) => text.insert(text.length, more) };
}

Object.assign(globalThis, { DurableStream, IdempotentProducer, baseUrl, openDocument, sleep, until });
