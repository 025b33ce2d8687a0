// SPDX-License-Identifier: Apache-2.0
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byTime } from '../../../console/src/main/web/console/live.js';

const record = (partition, offset, timestamp) => ({ partition, offset, timestamp });

test('what comes from several partitions is shown by its time', () => {
  const come = [record(0, 7, 30), record(0, 8, 50), record(1, 3, 10), record(1, 4, 40)];
  assert.deepEqual(byTime(come).map((one) => one.timestamp), [10, 30, 40, 50]);
});

test('records of a partition stay in the order of the log, whatever their times say', () => {
  const come = [record(0, 1, 90), record(0, 2, 20), record(1, 1, 50), record(0, 3, 95)];
  assert.deepEqual(byTime(come).map((one) => `${one.partition}/${one.offset}`), ['1/1', '0/1', '0/2', '0/3']);
});
