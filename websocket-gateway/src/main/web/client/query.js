// SPDX-License-Identifier: Apache-2.0
// The rows of a topic, once and by HTTP.

import { TailraceError } from './errors.js';
import { filterToSend } from './filter.js';
import { checkFrame } from './options.js';
import { queryKey, searchOf } from './query-key.js';
import { rowOf } from './row-set.js';
import { distinct } from './row-key.js';

const DEFAULT_LIMIT = 100;

/**
 * @param {import('./http.js').HttpClient} http
 * @param {string} topic
 * @param {Record<string, any>} options
 */
export async function query(http, topic, options) {
  const { signal, search, searchIn, after, limit = DEFAULT_LIMIT, ...rest } = options;
  const body = { ...rest, filter: filterToSend(options.filter), ...searchOf(options), after: after ?? undefined, limit };
  checkFrame('query', body);
  const first = await fetchPage(http, topic, body, signal);
  const pages = [first];
  // A response ends at a size in bytes, so it can have fewer rows than there are.
  for (let count = first.rows.length; count < limit && pages.at(-1).next; count += pages.at(-1).rows.length) {
    pages.push(await fetchPage(http, topic, { ...body, after: pages.at(-1).next, limit: limit - count, total: false, countBy: undefined, sum: undefined }, signal));
  }
  const { total, counts, sums, warnings = [] } = first;
  return {
    rows: distinct(pages.flatMap((page) => page.rows.map((it) => rowOf(it, page.view)))),
    // Frameworks refuse to pass undefined from a server to a page.
    ...(total !== undefined && { total }),
    ...(counts && { counts }),
    ...(sums && { sums }),
    next: pages.at(-1).next ?? null,
    partial: pages.some((it) => it.partial),
    warnings,
    query: queryKey(topic, options),
  };
}

/** @param {AbortSignal | undefined} signal */
async function fetchPage(http, topic, body, signal) {
  signal?.throwIfAborted();
  let onAbort;
  try {
    return await new Promise((resolve, reject) => {
      signal?.addEventListener('abort', (onAbort = () => reject(signal.reason)));
      http.request(topic, 'rows', body).then(resolve, reject);
    });
  } catch (failure) {
    throw failure?.status === 404 ? new TailraceError('unsupported', false, `query() needs a proxy that passes its route: ${failure.message}`) : failure;
  } finally {
    signal?.removeEventListener('abort', onAbort);
  }
}
