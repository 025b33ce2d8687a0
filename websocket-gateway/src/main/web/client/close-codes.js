// SPDX-License-Identifier: Apache-2.0
// The close codes of the gateway's protocol.

export const PROTOCOL_ERROR = 1002;

/** The client continues at another node, so its members stay in presence lists. */
export const MOVED = 4000;

/** The token is unknown or has expired. */
export const UNKNOWN_VISITOR = 4401;

/** The server does not allow the page's origin. */
export const STRANGER = 4403;
