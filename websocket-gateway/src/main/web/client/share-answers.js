// SPDX-License-Identifier: Apache-2.0
// Sends the answers of a share group's member.

/** The maximum number of offsets in one frame. The node's limit is 10,000. */
const MAX_OFFSETS = 1_000;

/** @typedef {{ offset: number, resolve: (result: Promise<void>) => void }} Answer */

/** An answer goes out at once, unless earlier ones await their confirmation. Those that wait meanwhile then share their frames. */
export class ShareAnswers {
  #ask;
  #unconfirmed = 0;
  /** The waiting frames, in the order of their answers. @type {{ partition: number, as: string, answers: Answer[] }[]} */
  #frames = [];

  /** @param {(frame: object) => Promise<void>} ask */
  constructor(ask) {
    this.#ask = ask;
  }

  /** Resolves when the answer is durable. @returns {Promise<void>} */
  add(partition, offset, as) {
    return new Promise((resolve) => {
      const last = this.#frames.at(-1);
      if (last && last.partition === partition && last.as === as && last.answers.length < MAX_OFFSETS) last.answers.push({ offset, resolve });
      else this.#frames.push({ partition, as, answers: [{ offset, resolve }] });
      if (this.#unconfirmed === 0) this.flush();
    });
  }

  flush() {
    for (const { partition, as, answers } of this.#frames.splice(0)) this.#send(partition, as, answers);
  }

  /** @param {Answer[]} answers */
  #send(partition, as, answers) {
    this.#unconfirmed++;
    const confirmed = this.#ask({ type: 'answer', partition, offsets: answers.map((it) => it.offset), as });
    const settle = (/** @type {any} */ failure) => {
      // One expired lock makes the node refuse the whole frame.
      if (failure?.code === 'not-assigned' && answers.length > 1) {
        const half = answers.length >> 1;
        this.#send(partition, as, answers.slice(0, half));
        this.#send(partition, as, answers.slice(half));
      } else {
        for (const { resolve } of answers) resolve(confirmed);
      }
      if (--this.#unconfirmed === 0) this.flush();
    };
    confirmed.then(() => settle(undefined), settle);
  }
}
