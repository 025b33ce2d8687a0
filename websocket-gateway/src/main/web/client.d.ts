// SPDX-License-Identifier: Apache-2.0
/// <reference lib="esnext.disposable" />

/** Bytes as they came: a string if they are UTF-8, null if there are none. */
export type Bytes = string | Uint8Array | null;

export interface TailraceRecord {
  partition: number;
  offset: number;
  /** Milliseconds since 1970. */
  timestamp: number;
  key: Bytes;
  value: Bytes;
  headers: [name: string, value: Bytes][];
  /** Present if the key or the value names a schema of the registry. */
  decoded?: { key?: Decoded; value?: Decoded };
}

/** A key or value as the node has decoded it; it has either `json` or `error`. */
export interface Decoded {
  /** Missing if a header names an unknown GUID. */
  id?: number;
  format?: 'AVRO' | 'PROTOBUF' | 'JSON';
  /** JSON text. */
  json?: string;
  error?: string;
}

/** As a subscription gives it. `subscribe<Order>('orders')` says what `json` is; nothing checks that. */
export interface JsonRecord<T = any> extends TailraceRecord {
  /**
   * The value, parsed when it is asked for; null if there is none. Throws a TailraceError if the value is neither JSON nor decoded by a schema. In decoded
   * values, whole numbers beyond Number.MAX_SAFE_INTEGER are strings.
   */
  readonly json: T;
  /** The same for the key. */
  readonly keyJson: any;
}

export type From =
  | 'earliest'
  | 'latest'
  | { offset: number }
  | { offsets: { [partition: number]: number } }
  | { timestamp: number }
  /** The newest records that fit the filter, 1000 at most, and then those that come. */
  | { last: number }
  | { token: string }
  | { tokens: string[] };

export interface Gap {
  partition: number;
  from: number;
  to: number;
  reason: 'retention' | 'truncation' | 'replaced';
}

export type SubscriptionEvent =
  | { type: 'open'; positions: { [partition: string]: { offset: number; token: string } } }
  | { type: 'state'; partition: number; state: 'catching-up' | 'live' | 'offline' }
  | { type: 'reconnecting' }
  | { type: 'assigned'; partition: number; offset: number }
  /** `lost`: they are another member's already. */
  | { type: 'revoked'; partitions: number[]; lost: boolean };

type Field = string | number | boolean | null;

export interface Filter {
  key?: string;
  keyPrefix?: string;
  headers?: { [name: string]: string | { prefix: string } };
  /** By path, such as "customer.name", "items.0.sku" or "items.*.sku" for any item; of values that are JSON. */
  json?: {
    [path: string]:
      | Field
      | { eq?: Field; ne?: Field; lt?: number | string; le?: number | string; gt?: number | string; ge?: number | string; prefix?: string };
  };
}

export interface SubscribeOptions {
  /** Where to begin; "latest" if not given. */
  from?: From;
  /** All partitions if not given. */
  partitions?: number[];
  /**
   * Be a member of this consumer group, beside browsers and Kafka consumers: its coordinator deals the partitions out. They begin where the group
   * committed, or at `from`. What is not committed comes again after a break, here or at another member.
   */
  group?: string;
  /** Only these records are sent; all tests must hold. */
  filter?: Filter;
  /**
   * "latest-per-key" leaves out records that a later one of the same key follows, where several are read at once; "sample" looks at what is new every
   * `everyMs` only.
   */
  mode?: 'all' | 'latest-per-key' | 'sample';
  everyMs?: number;
  /** Most that is sent ahead of what was taken. Default: 1000 records, 1 MiB. A single record may be larger. */
  window?: { records: number; bytes: number };
  /** Be a member of the topic, or of the key in `filter`, while this subscription is open: see `presence`. */
  presence?: { data?: { [field: string]: unknown } };
  /** False for a page that decodes Avro or Protobuf itself: the node then sends the stored bytes only. */
  decode?: boolean;
  signal?: AbortSignal;
  /** Without it a gap ends the iteration with a GapError. */
  onGap?: (gap: Gap) => void;
  onEvent?: (event: SubscriptionEvent) => void;
}

export interface Subscription<T = any> extends AsyncIterableIterator<JsonRecord<T>>, AsyncDisposable {
  /** Where it is: give it to `from` as `{ tokens }` to go on there, in another page or on another day. */
  readonly tokens: string[];
  /** Its own id in `presence`, if it is a member and open. */
  readonly member?: string;
  /**
   * For members of a group: the group is done with all records that were taken. Resolves when that is durable. Partitions that go to another member
   * are committed by themselves, up to the last record that was done with (that is, after which the next one was asked for).
   */
  commit(): Promise<void>;
}

/** A record that this client has to itself until it answers, or `share.record.lock.duration.ms` is over. An answer resolves when it is durable. */
export interface SharedRecord<T = any> extends JsonRecord<T> {
  /** 1 for the first time that somebody gets it. */
  deliveries: number;
  /** It has been dealt with. */
  accept(): Promise<void>;
  /** Somebody is to have it again. */
  release(): Promise<void>;
  /** Nobody is to have it again; it goes to the dead letters if the group has some. */
  reject(): Promise<void>;
  /** This client needs it for as long again. */
  renew(): Promise<void>;
}

export interface ShareOptions {
  /** The share group, with Kafka's own share consumers among its members. */
  group: string;
  /** Most that is locked for this client: the record that was taken last, and those that wait. Default: 10 records, 1 MiB. */
  window?: { records?: number; bytes?: number };
  signal?: AbortSignal;
  /** "open": it is a member, and gets records. */
  onEvent?: (event: { type: 'open' | 'reconnecting' }) => void;
}

/** A subscriber that others may see. */
export interface Member {
  /** The same over broken connections. */
  member: string;
  /** Of the login or token; empty if there is none. */
  user: string;
  /** `name` in the options of its `connect`. */
  name: string;
  /** If it is at one key. */
  key?: string;
  /** What the page gave, and what its token says, which counts more. */
  data: { [field: string]: any };
  /** Milliseconds since 1970. */
  since: number;
}

export interface PresenceOptions {
  /** Members of this key only; all of the topic if not given. */
  key?: string;
  /** With it, this client is a member, too. */
  data?: { [field: string]: unknown };
  signal?: AbortSignal;
  onEvent?: (event: { type: 'joined' | 'left'; member: Member } | { type: 'reconnecting' }) => void;
}

/** Gives the whole list at first, and again after changes; of several changes meanwhile only the result. */
export interface Presence extends AsyncIterableIterator<Member[]>, AsyncDisposable {
  readonly members: Member[];
  /** The id of this client in the list, if it is in there. */
  readonly member?: string;
  /** How many there are beyond the list, which has 250 at most. */
  readonly more: number;
}

export interface PublishOptions {
  /** Anything else than a string, bytes or null is written as JSON. */
  key?: string | ArrayBuffer | ArrayBufferView | null | number | bigint | object;
  /**
   * Stores JSON in the format of the newest schema of a subject; a string is taken for JSON text. `true` encodes the value by the subject `TOPIC-value`. In the
   * object, `true` stands for `TOPIC-key` or `TOPIC-value`, and a string names another subject. `message` selects a Protobuf message other than the first.
   */
  encode?: boolean | { key?: boolean | string; value?: boolean | string; message?: string };
  /** By name, or as a list of pairs, in which a name can come twice. */
  headers?: { [name: string]: Bytes | ArrayBuffer | ArrayBufferView } | [name: string, value: Bytes | ArrayBuffer | ArrayBufferView][];
  partition?: number;
  /** Told why the record is not written yet, as when its partition has no leader. It is tried again; `publish` settles when it is written or refused. */
  onWait?: (why: { partition: number; text: string }) => void;
}

export interface Gateway {
  subscribe<T = any>(topic: string, options?: SubscribeOptions): Subscription<T>;
  /** Each record goes to one member of the group, and again to one if it is not accepted. */
  share<T = any>(topic: string, options: ShareOptions): AsyncIterableIterator<SharedRecord<T>> & AsyncDisposable;
  /** Which pages and programs are subscribed to a topic or key, in the whole cluster. */
  presence(topic: string, options?: PresenceOptions): Presence;
  /**
   * A value that is neither a string, bytes nor null is written as JSON.stringify has it; one without JSON, such as a function, a Map or NaN, is rejected. Written once, over broken connections and restarts; the offset is not known
   * if the record was written before one, and its answer lost.
   */
  publish(topic: string, value: unknown, options?: PublishOptions): Promise<{ partition: number; offset?: number }>;
}

export interface Connection extends Gateway, Disposable {
  close(): void;
}

export class TailraceError extends Error {
  readonly code: string;
  readonly retriable: boolean;
}

export class GapError extends TailraceError {
  readonly gap: Gap;
}

export interface ConnectOptions {
  /** Where there is none, as in Node 20: that of the package "ws", for example. */
  WebSocket?: new (url: string, protocol: string) => any;
  /**
   * For servers that ask for a login: a token of `POST /v1/tokens`, or a function that gets one from your own backend. It is called for each connection, and again before
   * a token ends. A TypeError, as `fetch` throws without a network, is tried again; any other error ends what waits.
   */
  token?: string | (() => string | Promise<string>);
  /** How operators see this client among the members of its groups; the user's name if not given. */
  name?: string;
}

/**
 * @param url for example "ws://localhost:8080/v1/socket", or a list of nodes of one cluster; if not given, the server that client.js came from, or the page's own if that is
 *   bundled. The client begins at any of them, and continues at another when that one is away.
 */
export function connect(url?: string | string[], options?: ConnectOptions): Connection;

/** The gateway that client.js came from. */
export const tailrace: Gateway;
