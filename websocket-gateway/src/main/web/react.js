// SPDX-License-Identifier: Apache-2.0
// Topics in React components.

import { useCallback, useEffect, useMemo, useRef, useState, useSyncExternalStore } from 'react';
import { tailrace } from './client.js';
import { NO_MEMBERS, START, follow, followMembers } from './feed.js';

/** The newest records of a topic. The subscription lives as long as the component, and begins anew when topic or options change. */
export function useTopic(topic, { client = tailrace, onEvent, onGap, ...options } = {}) {
  const [{ view, of }, setView] = useState({ view: START });
  const [attempt, setAttempt] = useState(0);
  const retry = useCallback(() => setAttempt((it) => it + 1), []);
  const callbacks = useLatest({ onEvent, onGap });
  const feed = useRef(undefined);
  const loadOlder = useCallback(async (count) => feed.current?.loadOlder(count), []);
  // Options are a new object at each rendering, so their content counts.
  const wish = JSON.stringify([topic, options, Boolean(onGap), attempt]);
  useEffect(() => {
    if (!topic) return undefined;
    const calls = { onEvent: (event) => callbacks.current.onEvent?.(event), ...(onGap && { onGap: (gap) => callbacks.current.onGap?.(gap) }) };
    feed.current = follow(client, topic, { ...options, ...calls }, (next) => setView({ view: next, of: wish }));
    return feed.current;
  }, [client, wish]);
  const current = of === wish ? view : START;
  return useMemo(() => ({ ...current, retry, loadOlder }), [current, retry, loadOlder]);
}

/** The members of a topic or key. With `data` this client is one of them, and a change of `data` updates its entry. */
export function usePresence(topic, { client = tailrace, data, onEvent, onSignal, ...options } = {}) {
  const [{ view, of }, setView] = useState({ view: NO_MEMBERS });
  const callbacks = useLatest({ onEvent, onSignal });
  const room = useRef(undefined);
  const wish = JSON.stringify([topic, options, data !== undefined, Boolean(onSignal)]);
  useEffect(() => {
    if (!topic) return undefined;
    const calls = { onEvent: (event) => callbacks.current.onEvent?.(event), ...(onSignal && { onSignal: (signal) => callbacks.current.onSignal?.(signal) }) };
    room.current = followMembers(client, topic, { ...options, ...calls, data }, (next) => setView({ view: next, of: wish }));
    return room.current.stop;
  }, [client, wish]);
  useEffect(() => room.current?.setData(data));
  const send = useCallback((signal) => room.current?.send(signal) ?? false, []);
  const current = of === wish ? view : NO_MEMBERS;
  return useMemo(() => ({ ...current, send }), [current, send]);
}

/** The state of a client's connection. */
export function useConnectionState(client = tailrace) {
  const subscribe = useCallback((listener) => client.onState(listener), [client]);
  return useSyncExternalStore(subscribe, () => client.state, () => 'idle');
}

/** Returns a ref with the value of the last rendering, so that a new callback does not restart a subscription. */
function useLatest(value) {
  const ref = useRef(value);
  useEffect(() => {
    ref.current = value;
  });
  return ref;
}
