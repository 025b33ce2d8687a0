// SPDX-License-Identifier: Apache-2.0
// The checks of a rollout's pages.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Numbers, onWriteFailed } from './rollout/page.js';
import { OPTIONS, problems } from './rollout/site.js';

test('a write with an unknown outcome fails a rollout, unless it has old nodes', () => {
  for (const mixed of [false, true]) {
    OPTIONS.mixed = mixed;
    const reader = new Numbers('the reader');
    onWriteFailed('the writer', 1, { code: 'unknown', message: 'forgotten' }, [reader]);
    reader.onReceived(1);

    assert.deepEqual([problems.splice(0).length, reader.missing().length], mixed ? [0, 0] : [1, 1]);
  }
});
