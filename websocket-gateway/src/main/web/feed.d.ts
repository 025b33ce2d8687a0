// SPDX-License-Identifier: Apache-2.0

import type { Gateway, JsonRecord, SubscribeOptions } from './client.js';

export interface TopicOptions extends Omit<SubscribeOptions, 'signal'> {
  /** The gateway that client.js came from, if not given. */
  client?: Gateway;
  /** The maximum number of records in the list; the oldest are dropped. Default: 100. */
  limit?: number;
}

/** After "failed", with the reason in `error`, and after "closed", when the program has closed the client, no more records come. */
export type TopicState = 'connecting' | 'live' | 'reconnecting' | 'failed' | 'closed';

export interface TopicView<T> {
  /** The oldest first. With `mode` "latest-per-key" or "sample", one for each key. */
  records: JsonRecord<T>[];
  state: TopicState;
  error: Error | undefined;
}
