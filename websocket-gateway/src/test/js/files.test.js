// SPDX-License-Identifier: Apache-2.0
// Records in files, and back.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { csvHead, csvRecord, jsonLine } from '../../../console/src/main/web/console/files.js';
import { checkRecord, RecordReader } from '../../../console/src/main/web/console/reader.js';

const RECORDS = [
  ['=1+2', '+44 1'], ['-5', '@x'], ['\'=x', '\'\'=x'], ['', null], [null, ''], [new Uint8Array([255, 0]), 'a "b", c;\r\nd\té😀'], [' x ', '"'], ['k', '12345678901234567890'],
].map(([key, value], offset) => ({ partition: 0, offset, timestamp: 0, key, value, headers: offset % 2 ? [['a', '1'], ['a', null], ['b', new Uint8Array([254])]] : [] }));

async function read(name, ...parts) {
  const records = [];
  for await (const { key, value, headers } of new RecordReader(Object.assign(new Blob(parts), { name }))) records.push({ key, value, headers });
  return records;
}

test('what is saved is read back, to the byte', async () => {
  const saved = RECORDS.map(({ key, value, headers }) => ({ key, value, headers }));
  assert.deepEqual(await read('a.jsonl', RECORDS.map(jsonLine).join('')), saved);
  assert.deepEqual(await read('a.csv', csvHead([]), ...RECORDS.map((record) => csvRecord(record, []))), saved);
});

test('no cell of a saved CSV begins with what a spreadsheet computes', async () => {
  const file = RECORDS.map((record) => csvRecord(record, [['field', () => '=2']])).join('');
  assert.doesNotMatch(file, /(^|,)"?[=+@-]/m);
});

test('columns that the console adds to a saved file are not written', async () => {
  const fields = [['value', () => 'a field']];
  assert.deepEqual(await read('a.csv', csvHead(fields), csvRecord(RECORDS[0], fields)), [{ key: '=1+2', value: '+44 1', headers: [] }]);
});

/** The reader of `tailrace produce --import` passes the same cases. */
const CASES = JSON.parse(readFileSync(new URL('../../../../cli/src/test/resources/io/tailrace/cli/file/cases.json', import.meta.url), 'utf8'));

/** Returns a file whose stream has parts of this size. */
function fileOf({ file: name, text, encoding = 'utf-8' }, size) {
  const bytes = encoding === 'utf-16be' ? Buffer.from(text, 'utf16le').swap16() : Buffer.from(text, encoding);
  const parts = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) => bytes.subarray(i * size, (i + 1) * size));
  return Object.assign(new Blob([bytes]), { name, stream: () => globalThis.ReadableStream.from(parts) });
}

async function outcome(one, size) {
  const reader = new RecordReader(fileOf(one, size), one.options);
  const shown = (it) => (it instanceof Uint8Array ? { base64: Buffer.from(it).toString('base64') } : it);
  const records = [];
  for await (const record of reader) {
    checkRecord(record, one.settings ?? {}, Date.now(), reader.notes);
    const { key, value, headers, timestamp } = record;
    records.push({ ...(key !== null && { key: shown(key) }), value: shown(value), ...(headers.length > 0 && { headers }), ...(timestamp !== null && { timestamp }) });
  }
  return { records, notes: [...reader.notes] };
}

for (const one of CASES) {
  test(`import: ${one.case}`, async () => {
    for (const size of [1, 4096]) {
      if (one.error) await assert.rejects(outcome(one, size), ({ message }) => message.includes(one.error));
      else {
        const { records, notes } = await outcome(one, size);
        assert.deepEqual(records, one.records);
        if (one.notes) assert.deepEqual(notes, one.notes);
      }
    }
  });
}

test('a file is read beyond the part from which its layout is detected', async () => {
  const rows = `key;value\n${'k;some text\n'.repeat(10_000)}`;
  assert.equal((await read('a.csv', rows)).length, 10_000);
  await assert.rejects(read('a.csv', rows, 'k;a;b'), /line 10002 has 3 cells/);
  assert.equal((await read('a.csv', `key;value\nk;"${'x'.repeat(100_000)}"`))[0].value.length, 100_000);
});
