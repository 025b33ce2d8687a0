// SPDX-License-Identifier: Apache-2.0
// Records and members as lists for a user interface: what react.js and vue.js have in common.

/** A page shows no more than some updates a second, however many records come. */
const UPDATE_MS = 30;

const DEFAULT_LIMIT = 100;

export const START = { records: [], state: 'connecting', error: undefined, loading: true, partial: false, hasOlder: false, loadingOlder: false, olderError: undefined };

export const NO_MEMBERS = { members: [], member: undefined, more: 0, state: 'connecting', error: undefined };

/**
 * Calls `show` with a new view when something has changed, until the function that it returns is called. With a mode of the current state
 * ("latest-per-key", "sample") the list has one record of each key, the one that changed last at the end; a value of null removes it.
 * The returned function has the method `loadOlder`.
 */
export function follow(client, topic, { limit, ...options }, show) {
  const end = new AbortController();
  const isTable = options.mode !== undefined && options.mode !== 'all';
  let max = limit ?? (isTable ? Infinity : DEFAULT_LIMIT);
  const table = new Map();
  let view = START;
  let fresh = [];
  let timer;
  /** The partitions whose history has yet to arrive; undefined without a connection. */
  let behind;
  const offline = new Set();
  let isHistoryPartial = false;
  let subscription;
  /** Whether the log has matching records before all that were received. */
  let hasMore = false;
  /** By partition, the newest record that has left the list. Older records continue with these, so the list never has a hole. */
  const dropped = new Map();

  const trimmed = (records) => {
    if (view.loadingOlder) return records; // the records in flight adjoin the list's start
    for (const { partition, offset } of records.splice(0, records.length - max)) {
      dropped.set(partition, { partition, offset: Math.max(offset, dropped.get(partition)?.offset ?? 0) });
    }
    return records;
  };

  const merged = () => {
    if (!isTable) return trimmed([...view.records, ...fresh]);
    for (const it of fresh) {
      const key = it.key instanceof Uint8Array ? it.key.join() : JSON.stringify(it.key); // arrays would differ by identity
      table.delete(key);
      if (it.value !== null) table.set(key, it);
    }
    for (const oldest of table.keys()) {
      if (table.size <= max) break;
      table.delete(oldest);
    }
    return [...table.values()];
  };

  const update = (change) => {
    clearTimeout(timer);
    timer = undefined;
    const records = fresh.length > 0 ? merged() : view.records;
    const hasOlder = !isTable && Boolean(subscription?.history) && (hasMore || dropped.size > 0);
    view = { ...view, records, hasOlder, partial: isHistoryPartial || offline.size > 0, ...change };
    fresh = [];
    if (!end.signal.aborted) show(view);
  };

  // An event can overtake the records before it. By the time of the timer, the loop below has taken them.
  const updateSoon = () => (timer ??= setTimeout(() => update(behind?.size === 0 && { state: 'live', loading: false }), UPDATE_MS));

  const onEvent = (event) => {
    if (event.type === 'open') {
      const hasHistory = view.loading && (options.from ?? 'latest') !== 'latest';
      behind = new Set(hasHistory ? Object.keys(event.positions).map(Number) : []);
      isHistoryPartial ||= Boolean(event.history?.partial);
      hasMore ||= Boolean(event.history?.rest);
      offline.clear();
      update(behind.size > 0 ? { state: 'connecting' } : { state: 'live', loading: false });
    } else if (event.type === 'state' && event.state !== 'catching-up') {
      behind?.delete(event.partition);
      if (event.state === 'offline') offline.add(event.partition);
      else offline.delete(event.partition);
      updateSoon();
    } else if (event.type === 'reconnecting') {
      behind = undefined;
      update({ state: 'reconnecting' });
    }
    options.onEvent?.(event);
  };

  const read = async () => {
    try {
      if (limit !== undefined && (!Number.isInteger(limit) || limit < 1)) throw new RangeError('limit is how many records the list has: a whole number above 0');
      subscription = client.subscribe(topic, { ...options, onEvent, signal: end.signal });
      for await (const record of subscription) {
        fresh.push(record);
        if (!isTable) trimmed(fresh);
        updateSoon();
      }
      update({ state: 'closed', loading: false });
    } catch (error) {
      update({ state: 'failed', error, loading: false });
    }
  };

  const loadOlder = async (count) => {
    if (!view.hasOlder || view.loadingOlder) return;
    update({ loadingOlder: true, olderError: undefined });
    try {
      // As an event handler, this function gets an event in place of a count.
      const { records, more, partial } = await subscription.older(typeof count === 'number' ? count : undefined, { dropped: [...dropped.values()] });
      dropped.clear();
      hasMore = more;
      isHistoryPartial ||= partial;
      max = Math.max(max, view.records.length + fresh.length) + records.length;
      view = { ...view, records: [...records, ...view.records] };
      update({ loadingOlder: false });
    } catch (olderError) {
      update({ loadingOlder: false, olderError });
    }
  };

  const stop = () => {
    end.abort();
    clearTimeout(timer);
  };
  read();
  return Object.assign(stop, { loadOlder });
}

/** Calls `show` with a new view of the members after each change, until `stop` is called. */
export function followMembers(client, topic, options, show) {
  const end = new AbortController();
  let view = NO_MEMBERS;
  const update = (change) => {
    view = { ...view, ...change };
    if (!end.signal.aborted) show(view);
  };
  const onEvent = (event) => {
    if (event.type === 'reconnecting') update({ state: 'reconnecting' });
    options.onEvent?.(event);
  };
  const presence = client.presence(topic, { ...options, onEvent, signal: end.signal });
  const read = async () => {
    try {
      for await (const members of presence) update({ members, member: presence.member, more: presence.more, state: 'live' });
      update({ state: 'closed' });
    } catch (error) {
      update({ state: 'failed', error });
    }
  };
  read();

  let sent = JSON.stringify(options.data);
  return {
    /** Updates this client's data if its content has changed. Invalid data ends the view, as it does at the start. */
    setData(data) {
      if (data === undefined || JSON.stringify(data) === sent) return;
      sent = JSON.stringify(data);
      try {
        presence.update(data);
      } catch (error) {
        update({ state: 'failed', error });
        end.abort();
      }
    },
    send: (data) => presence.send(data),
    stop: () => end.abort(),
  };
}
