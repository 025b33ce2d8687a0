// SPDX-License-Identifier: Apache-2.0
// Decides when to ping, and when a connection counts as dead.

const PING_MS = 20_000;

/** A connection ends when a ping has had no response for so long. The time since the last message says nothing: browsers run timers of hidden pages once a minute. */
const ANSWER_MS = 35_000;

/** How often the client checks whether a ping is due or overdue. */
export const CHECK_MS = 500;

/** In a cluster, a visible page pings its node after this time without a message. */
const QUIET_MS = 5_000;

/** A message that the client expects is overdue after this time. That only causes a ping or a question to another node, and ends nothing. */
const OVERDUE_MS = 1_000;

/** After messages have arrived for so long without a gap of OVERDUE_MS, the client expects the next one. */
const STEADY_MS = 3_000;

/** A ping waits behind the records in flight. They get the time that they take at this rate, which is 32 kbit/s. */
const MIN_UPLOAD_BYTES_PER_MS = 4;

const MAX_TIMEOUT_FACTOR = 8;

export class Liveness {
  /** When the oldest ping without a response was sent. */
  #pinged;
  #lastPing = 0;
  #lastMessage = 0;
  /** Since when messages have arrived without a gap. */
  #steadySince = 0;
  /** Doubles with each timeout. A page cannot see a message arrive, so one that takes longer than the timeout would otherwise never get through. */
  #timeoutFactor = 1;

  /** @param {number} now */
  onDial(now) {
    this.#pinged = undefined;
    this.#lastPing = now;
  }

  /** @param {number} now */
  onMessage(now) {
    if (now - this.#lastMessage >= OVERDUE_MS) this.#steadySince = now;
    if (now - this.#pinged < OVERDUE_MS) this.#timeoutFactor = 1;
    this.#lastMessage = now;
    this.#pinged = undefined;
  }

  /**
   * @param {number} now
   * @param {{ isInCluster: boolean, awaitsResponse: boolean, bytesInFlight: number }} connection
   * @returns {'ping' | 'overdue' | 'dead' | undefined}
   */
  check(now, { isInCluster, awaitsResponse, bytesInFlight }) {
    const quietMs = now - this.#lastMessage;
    if (this.#pinged === undefined) {
      if (now - this.#lastPing < PING_MS && !(isInCluster && quietMs >= this.#maxQuietMs(awaitsResponse))) return undefined;
      this.#pinged = this.#lastPing = now;
      return 'ping';
    }
    const timeoutMs = ANSWER_MS * this.#timeoutFactor + bytesInFlight / MIN_UPLOAD_BYTES_PER_MS;
    // An early ping does not shorten the time that a large message has on a slow link.
    if (now - this.#pinged > timeoutMs && quietMs > PING_MS + timeoutMs) {
      this.#timeoutFactor = Math.min(MAX_TIMEOUT_FACTOR, 2 * this.#timeoutFactor);
      return 'dead';
    }
    return isInCluster && now - this.#pinged >= OVERDUE_MS ? 'overdue' : undefined;
  }

  /** Returns the time without a message after which the client pings early. Pings cost battery and the server's CPU, so idle pages send few. */
  #maxQuietMs(awaitsResponse) {
    if (awaitsResponse || this.#lastMessage - this.#steadySince >= STEADY_MS) return OVERDUE_MS;
    return globalThis.document?.hidden ? Infinity : QUIET_MS;
  }
}
