// SPDX-License-Identifier: Apache-2.0

import type { Gateway, JsonRecord, Member, Presence, PresenceOptions, SubscribeOptions } from './client.js';

export interface TopicOptions extends Omit<SubscribeOptions, 'signal'> {
  /** The gateway that client.js came from, if not given. */
  client?: Gateway;
  /** The maximum number of records in the list; the oldest are dropped. Default: 100, or all keys with `mode` "latest-per-key" or "sample". */
  limit?: number;
}

/**
 * The state is "connecting" until the history has arrived. After "failed", with the reason in `error`, and after "closed", when the program has
 * closed the client, no more records come.
 */
export type TopicState = 'connecting' | 'live' | 'reconnecting' | 'failed' | 'closed';

export interface TopicView<T> {
  /** The oldest first. With `mode` "latest-per-key" or "sample", one for each key. */
  records: JsonRecord<T>[];
  state: TopicState;
  error: Error | undefined;
}

export interface TopicProgress {
  /** True until the records that `from` asks for are in the list, or the subscription has ended. */
  loading: boolean;
  /** True if records can be missing: a partition is offline, or the search for `from: { last }` was incomplete. */
  partial: boolean;
  /** True if `loadOlder` can add records. That needs `from: { last }`, and `mode` "all". */
  hasOlder: boolean;
  loadingOlder: boolean;
  /** Why the last `loadOlder` failed. The list stays live, and the call can be repeated. */
  olderError: Error | undefined;
}

export interface TopicActions {
  /** Subscribes anew, as after "failed". */
  retry(): void;
  /** Adds 50 older records, or `count` up to 1000, to the list's start, and raises the list's limit by as many. It never rejects. */
  loadOlder(count?: number): Promise<void>;
}

export interface MembersOptions extends Omit<PresenceOptions, 'signal'> {
  /** The gateway that client.js came from, if not given. */
  client?: Gateway;
}

export interface MembersView {
  members: Member[];
  /** The id of this client, if it is a member. */
  member: string | undefined;
  /** The number of members beyond the list. */
  more: number;
  state: TopicState;
  error: Error | undefined;
}

export type MembersActions = Pick<Presence, 'send'>;
