// SPDX-License-Identifier: Apache-2.0
// Records in files, and back.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { csvHead, csvRecord, jsonLine, recordsOf } from '../../../console/src/main/web/console/files.js';

const RECORDS = [
  ['=1+2', '+44 1'], ['-5', '@x'], ['\'=x', '\'\'=x'], ['', null], [null, ''], [new Uint8Array([255, 0]), 'a "b", c;\r\nd\té😀'], [' x ', '"'], ['k', '12345678901234567890'],
].map(([key, value], offset) => ({ partition: 0, offset, timestamp: 0, key, value, headers: offset % 2 ? [['a', '1'], ['a', null], ['b', new Uint8Array([254])]] : [] }));

async function read(name, ...parts) {
  const records = [];
  for await (const record of recordsOf(Object.assign(new Blob(parts), { name }))) records.push(record);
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

test('files of other programs are read as they save them', async () => {
  const rows = [{ value: '{"id":"1","name":"Mira; K"}' }];
  assert.deepEqual(await read('a.csv', '\ufeffid;name\r\n1;"Mira; K"\r\n'), rows);
  const wide = new Uint8Array(Buffer.from('\ufeffid\tname\r\n1\tMira; K\r\n', 'utf16le'));
  assert.deepEqual(await read('a.csv', wide), rows);
  assert.deepEqual(await read('a.json', '[\n  {"a": 1},\n  {"a": 2}\n]'), [{ value: '{"a":1}' }, { value: '{"a":2}' }]);
  assert.deepEqual(await read('a.json', '{\n  "a": 1\n}\n'), [{ value: '{"a":1}' }]);
  assert.deepEqual(await read('a.ndjson', '{"id": 12345678901234567890}\n\n'), [{ value: '{"id": 12345678901234567890}' }]);
  assert.deepEqual(await read('a.log', 'one\r\ntwo'), [{ value: 'one' }, { value: 'two' }]);
});

test('what cannot be read is named with its place', async () => {
  await assert.rejects(read('a.jsonl', '{"a":1}\n{"a":\n'), /line 2 is no JSON/);
  await assert.rejects(read('a.csv', 'value\n"open'), /quote/);
  await assert.rejects(read('a.csv', 'value\na,b\n'), /row 2 has 2 cells/);
  await assert.rejects(read('a.csv', new Uint8Array([118, 10, 233, 10])), /save it as UTF-8/);
});

test('a field named "value" does not drop the fields beside it', async () => {
  assert.deepEqual(await read('a.csv', 'sensor,time,value,unit\na,1,21.5,C\n'), [{ value: '{"sensor":"a","time":"1","value":"21.5","unit":"C"}' }]);
  const line = '{"timestamp":"2026-01-01","value":21.5}';
  assert.deepEqual(await read('a.jsonl', line), [{ value: line }]);
  assert.deepEqual(await read('a.csv', 'key,value\na,b\n'), [{ key: 'a', value: 'b', headers: [] }]);
});

test('numbers keep all digits', async () => {
  assert.deepEqual(await read('a.json', '[{"id":1234567890123456789, "t": "a, ]\\" "}, 1.10, []]'), [{ value: '{"id":1234567890123456789,"t":"a, ]\\" "}' }, { value: '1.10' }, { value: '[]' }]);
  assert.deepEqual(await read('a.jsonl', '{"key":1234567890123456789,"value":{"json":{"id":1234567890123456789}}}'), [{ key: '1234567890123456789', value: '{"id":1234567890123456789}', headers: [] }]);
});

test('the output of consume --json keeps keys and headers', async () => {
  const line = '{"partition":0,"offset":3,"time":"2026-01-01T00:00:00Z","key":"a","value":{"base64":"/w=="},"headers":{"h":"x"}}';
  assert.deepEqual(await read('a.jsonl', line), [{ key: 'a', value: new Uint8Array([255]), headers: [['h', 'x']] }]);
});

test('CR ends a line, and empty rows are no records', async () => {
  assert.deepEqual(await read('a.csv', 'a,b\r1,"x\ry"\r,\r'), [{ value: '{"a":"1","b":"x\\ry"}' }]);
  assert.deepEqual(await read('a.jsonl', '1\r2\r'), [{ value: '1' }, { value: '2' }]);
});

test('columns of one name are rejected, except those that this page adds', async () => {
  await assert.rejects(read('a.csv', 'a,b,a\n1,2,3\n'), /two columns are named "a"/);
  const fields = [['value', () => 'a field']];
  assert.deepEqual(await read('a.csv', csvHead(fields), csvRecord(RECORDS[0], fields)), [{ key: '=1+2', value: '+44 1', headers: [] }]);
});
