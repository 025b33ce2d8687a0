// SPDX-License-Identifier: Apache-2.0
// The timeouts and the backoff that several modules share.

export const MIN_BACKOFF_MS = 500;
export const MAX_BACKOFF_MS = 20_000;

/** The client tries the next server if one has not opened the connection or answered "hello" within this time. */
export const OPEN_MS = 10_000;

/** How long a node that may be silent is tried alone. */
export const HEAD_START_MS = 2_000;

/** The token function is called again if it has not settled within this time, as its request may hang for minutes. */
export const TOKEN_MS = 10_000;

export function backoffMs(attempt) {
  return Math.random() * Math.min(MAX_BACKOFF_MS, MIN_BACKOFF_MS * 2 ** attempt);
}
