// SPDX-License-Identifier: Apache-2.0
// Bytes, shown as what they are.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import { avroFile, inflated } from '../../../console/src/main/web/console/avro.js';
import { json } from '../../../console/src/main/web/console/bytes.js';
import { isChangeEvent, read } from '../../../console/src/main/web/console/formats.js';
import { msgpack } from '../../../console/src/main/web/console/msgpack.js';

const bytes = (...all) => new Uint8Array(all.flat());
const text = (it) => [...new TextEncoder().encode(it)];

test('the integers of Java\'s serializers are numbers, also where their bytes are UTF-8', () => {
  assert.deepEqual(read('\0\0\0\0\0\0\0+'), { as: 'int64', text: '43' });
  assert.deepEqual(read(bytes(0xff, 0xff, 0xff, 0xfe)), { as: 'int32', text: '-2' });
  assert.equal(read('2024', 'auto').text, '2024');
  assert.equal(read(bytes(0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff), 'int64').text, '9223372036854775807');
});

test('sixteen bytes that say they are a UUID are one', () => {
  const uuid = bytes(0x01, 0x8f, 0x3c, 0x2a, 0x11, 0x22, 0x73, 0x44, 0x95, 0x66, 1, 2, 3, 4, 5, 6);
  assert.deepEqual(read(uuid), { as: 'uuid', text: '018f3c2a-1122-7344-9566-010203040506' });
});

test('MessagePack is read to the end or not at all', () => {
  const map = bytes(0x82, 0xa2, text('id'), 0xcf, Array(8).fill(0xff), 0xa2, text('at'), 0xd6, 0xff, 0x5f, 0xee, 0x66, 0);
  assert.deepEqual(read(map), { as: 'msgpack', text: '{"id":18446744073709551615,"at":"2021-01-01T00:00:00.000Z"}' });
  assert.throws(() => msgpack(bytes(0x81, 0xa1)), RangeError);
  assert.throws(() => msgpack(bytes(0xdd, 0xff, 0xff, 0xff, 0xff)), /longer than the bytes/);
  assert.throws(() => msgpack(bytes(Array(100).fill(0x91), 0xc0)), /too deeply/);
});

test('Protobuf shows its fields by number, messages within it too', () => {
  const message = bytes(0x08, 0x96, 0x01, 0x12, 7, text('testing'), 0x1a, 2, 0x08, 0x01, 0x20, 1, 0x20, 2);
  assert.deepEqual(read(message), { as: 'protobuf', text: '{"1":150,"2":"testing","3":{"1":1},"4":[1,2]}' });
});

const SCHEMA = JSON.stringify({
  type: 'record',
  name: 'Order',
  fields: [
    { name: 'id', type: 'long' },
    { name: 'note', type: ['null', 'string'] },
    { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
    { name: 'total', type: { type: 'bytes', logicalType: 'decimal', scale: 2 } },
    { name: 'next', type: ['null', 'Order'] },
  ],
});
const ORDER = [0x54, 0x02, 0x04, ...text('ok'), 0x00, 0x04, 0x04, 0xd2, 0x00];
const ORDER_TEXT = '{"id":42,"note":"ok","at":"1970-01-01T00:00:00.000Z","total":"12.34","next":null}';

test('Avro is read by a given schema, with and without what registries put before it', () => {
  assert.deepEqual(read(bytes(ORDER), 'avro', SCHEMA), { as: 'avro', text: ORDER_TEXT });
  assert.equal(read(bytes(0, 0, 0, 0, 7, ORDER), 'avro', SCHEMA).text, ORDER_TEXT);
  assert.match(read(bytes(1, 2, 3), 'avro').problem, /give the schema/);
  assert.match(read(bytes(ORDER, 9), 'avro', SCHEMA).problem, /longer than the schema/);
});

test('a registered Avro schema of bytes has no length, as at the broker', () => {
  const framed = (...payload) => bytes(0, 0, 0, 0, 7, ...payload);
  for (const schema of ['"bytes"', '{"type":"bytes"}']) {
    assert.equal(read(framed(text('abc')), 'avro', schema).text, '"0x616263"');
    assert.equal(read(framed(0x06, text('abc')), 'avro', schema).text, '"0x06616263"');
    assert.equal(read(framed(), 'avro', schema).text, '"0x"');
    assert.equal(read(bytes(0x06, text('abc')), 'avro', schema).text, '"0x616263"', 'plain Avro has the length');
  }
  assert.equal(read(framed(0x04, 0xd2), 'avro', '{"type":"bytes","logicalType":"decimal","scale":2}').text, '"12.34"');
  const field = '{"type":"record","name":"Old","fields":[{"name":"value","type":"bytes"}]}';
  assert.equal(read(framed(0x06, text('abc')), 'avro', field).text, '{"value":"0x616263"}');
});

test('an Avro timestamp keeps its microseconds', () => {
  const at = (zigzag) => read(bytes(zigzag), 'avro', '{"type":"long","logicalType":"timestamp-micros"}').text;
  assert.deepEqual([at(0), at(2), at(1)], ['"1970-01-01T00:00:00.000Z"', '"1970-01-01T00:00:00.000001Z"', '"1969-12-31T23:59:59.999999Z"']);
});

test('an Avro file brings its schema, also compressed', async () => {
  const string = (it) => [it.length << 1 & 0x7f | (it.length > 63 ? 0x80 : 0), ...(it.length > 63 ? [it.length >> 6] : []), ...it];
  const file = (codec, data) => bytes(text('Obj\x01'), 0x04, string(text('avro.schema')), string(text(SCHEMA)), string(text('avro.codec')), string(text(codec)), 0, Array(16).fill(7), 0x02, data.length << 1, data, Array(16).fill(7));
  assert.equal(read(file('null', ORDER)).text, ORDER_TEXT);
  const packed = file('deflate', [...deflateRawSync(Buffer.from(ORDER))]);
  assert.throws(() => avroFile(packed), /deflate/);
  assert.equal(json(await inflated(packed)), `[${ORDER_TEXT}]`);
});

test('fractions of four bytes have no more digits than were written', () => {
  const bits = (it) => [...new Uint8Array(new Float32Array([it]).buffer)];
  for (const it of [0.1, 3.14159, 16777216, -1e-10, 1 / 3]) assert.equal(Math.fround(Number(read(bytes(bits(it)), 'avro', '"float"').text)), Math.fround(it));
  assert.equal(read(bytes(bits(0.1)), 'avro', '"float"').text, '0.1');
});

test('what is none of it stays bytes', () => {
  assert.deepEqual(read(bytes(0xff, 0xfe, 0x01)), { as: 'hex', text: null });
  assert.deepEqual(read(null), { as: 'null', text: null });
  assert.deepEqual(read('{"a":1}'), { as: 'json', text: '{"a":1}' });
});

test('the events of Debezium are recognised with and without their schema', () => {
  const values = ['{"before":null,"after":{"id":1}}', '{"schema":{"fields":[{"field":"before"', '{"before":1}', null];
  assert.deepEqual(values.map((value) => isChangeEvent({ value })), [true, true, false, false]);
});
