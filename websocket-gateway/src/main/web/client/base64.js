// SPDX-License-Identifier: Apache-2.0
// Base64 with the alphabet for URLs, as tokens use it.

/** @param {string} text */
export function fromBase64Url(text) {
  return Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));
}

/** @param {Iterable<number>} bytes */
export function toBase64Url(bytes) {
  return btoa(Array.from(bytes, (it) => String.fromCharCode(it)).join('')).replaceAll('+', '-').replaceAll('/', '_').replace(/=+$/, '');
}
