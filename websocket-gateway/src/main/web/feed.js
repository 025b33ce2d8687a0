// SPDX-License-Identifier: Apache-2.0
// Records and members as lists for a user interface: what react.js and vue.js have in common.

/** A page shows no more than some updates a second, however many records come. */
const UPDATE_MS = 30;

const DEFAULT_LIMIT = 100;

export const START = { records: [], state: 'connecting', error: undefined, loading: true, partial: false };

export const NO_MEMBERS = { members: [], member: undefined, more: 0, state: 'connecting', error: undefined };

/**
 * Calls `show` with a new view when something has changed, until the function that it returns is called. With a mode of the current state
 * ("latest-per-key", "sample") the list has one record of each key, the one that changed last at the end; a value of null removes it.
 */
export function follow(client, topic, { limit, ...options }, show) {
  const end = new AbortController();
  const isTable = options.mode !== undefined && options.mode !== 'all';
  const max = limit ?? (isTable ? Infinity : DEFAULT_LIMIT);
  const table = new Map();
  let view = START;
  let fresh = [];
  let timer;
  /** The partitions whose history has yet to arrive; undefined without a connection. */
  let behind;
  const offline = new Set();
  let isHistoryPartial = false;

  const merged = () => {
    if (!isTable) return [...view.records, ...fresh].slice(-max);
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
    view = { ...view, ...change, partial: isHistoryPartial || offline.size > 0, records: fresh.length > 0 ? merged() : view.records };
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
      for await (const record of client.subscribe(topic, { ...options, onEvent, signal: end.signal })) {
        fresh.push(record);
        if (!isTable && fresh.length > max) fresh.shift();
        updateSoon();
      }
      update({ state: 'closed', loading: false });
    } catch (error) {
      update({ state: 'failed', error, loading: false });
    }
  };
  read();
  return () => {
    end.abort();
    clearTimeout(timer);
  };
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
