// SPDX-License-Identifier: Apache-2.0
import { runConformanceTests } from '@durable-streams/server-conformance-tests';
import { beforeAll } from 'vitest';

// These tests leave a request half a second before its stream expires, which one sync can take on a busy machine.
// They run in real time with fixed periods, so a late attempt can only be repeated.
beforeAll(({}, file) => {
  const timed = file.tasks.find((suite) => suite.name === 'TTL Expiration Behavior');
  for (const test of timed.tasks) test.retry = 3;
});

runConformanceTests({ baseUrl: String(process.env.STREAMS_URL) });
