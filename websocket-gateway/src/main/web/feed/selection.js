// SPDX-License-Identifier: Apache-2.0
// The records of a shared view that one component shows. It keeps a record that the page cannot read from breaking the page.

const SHOWN = 0;
const SKIPPED = 1;
const UNREADABLE = 2;

/** @type {PropertyDescriptor} */
const KEY_JSON_OR_UNDEFINED = {
  configurable: true,
  get() {
    try {
      return Reflect.get(Object.getPrototypeOf(this), 'keyJson', this);
    } catch {
      return undefined;
    }
  },
};

export class Selection {
  #json;
  #onUnreadable;
  /** Each record is checked and reported once. @type {WeakMap<object, number>} */
  #verdicts = new WeakMap();
  /** The records from which `#result` was selected. */
  #source;
  #result = { records: [], unreadable: 0 };

  /**
   * @param {boolean | ((value: any) => unknown)} json whether values must be JSON, or a test that they must pass too
   * @param {((record: any, error: Error) => void) | undefined} onUnreadable
   */
  constructor(json, onUnreadable) {
    this.#json = json;
    this.#onUnreadable = onUnreadable;
  }

  /** Leaves out records that came before the component asked for new ones. @param {object[]} records */
  exclude(records) {
    for (const record of records) this.#verdicts.set(record, SKIPPED);
  }

  /** @param {typeof import('./view.js').START} view */
  of(view) {
    if (view.records !== this.#source) {
      this.#source = view.records;
      this.#result = { records: [], unreadable: 0 };
      for (const record of view.records) {
        let verdict = this.#verdicts.get(record);
        if (verdict === undefined) this.#verdicts.set(record, (verdict = this.#check(record)));
        if (verdict === SHOWN) this.#result.records.push(record);
        if (verdict === UNREADABLE) this.#result.unreadable++;
      }
    }
    return { ...view, ...this.#result };
  }

  #check(record) {
    makeSafe(record);
    if (!this.#json) return SHOWN;
    // Tombstones, and the records that create or close a durable stream, have no content.
    if (!record.error && (record.value === null || record.json === undefined)) return SKIPPED;
    const error = record.error ?? this.#test(record);
    if (!error) return SHOWN;
    queueMicrotask(() => this.#onUnreadable?.(record, error));
    return UNREADABLE;
  }

  /** Returns the reason for which the page rejects a value, if it does. */
  #test({ json, offset, partition }) {
    try {
      if (typeof this.#json === 'function' ? this.#json(json) : json !== null) return undefined;
    } catch (failure) {
      if (failure) return failure;
    }
    return new TypeError(`the value of record ${offset} in partition ${partition} does not pass the option "json"`);
  }
}

/** Makes `json` and `keyJson` undefined where they would throw, as an error during rendering blanks the page. */
function makeSafe(record) {
  if (Object.hasOwn(record, 'keyJson') || !Object.isExtensible(record)) return;
  Object.defineProperty(record, 'keyJson', KEY_JSON_OR_UNDEFINED);
  try {
    void record.json;
  } catch (error) {
    Object.defineProperties(record, { json: { value: undefined, configurable: true }, error: { value: error, configurable: true } });
  }
}
