// SPDX-License-Identifier: Apache-2.0
// Runs seeds of the page's model. PageModelIT passes the node, its ModelBackend, the first seed and the number of seeds.
// In a cluster, the gateways for the pages follow.

import { fillArchive } from './archive.js';
import { Backend } from './backend.js';
import { Balancer } from './balancer.js';
import { Scenario } from './scenario.js';

/** A seed mostly waits, for reconnects and for compaction. */
const MAX_CONCURRENT_SEEDS = 24;
const MAX_FAILURES = 12;

const [node, kafka, first, count, ...gateways] = process.argv.slice(2);
const backend = new Backend(node, kafka, gateways);
const balancer = new Balancer(backend.isCluster ? gateways : [node]);
const seeds = Array.from({ length: Number(count) }, (none, i) => Number(first) + i);
const steps = {};
let passed = 0;
let failed = 0;

async function work() {
  while (seeds.length > 0 && failed < MAX_FAILURES) {
    const seed = seeds.shift();
    const scenario = new Scenario(backend, balancer, seed);
    backend.faults.join();
    try {
      await scenario.run();
      passed++;
    } catch (error) {
      failed++;
      console.log(`seed ${seed} failed after ${scenario.trace.join(' ')}\n  ${error.code === 'ERR_ASSERTION' ? error.message : error.stack}`);
    }
    backend.faults.leave();
    for (const step of scenario.trace) steps[step] = (steps[step] ?? 0) + 1;
  }
}

// Each page repeats the same warnings, which would bury the failures.
console.warn = () => {};

await fillArchive(backend);
await Promise.all(Array.from({ length: MAX_CONCURRENT_SEEDS }, work));
balancer.close();
console.log(`${passed} of ${count} seeds passed, with these steps: ${JSON.stringify(steps)}`);
process.exitCode = failed > 0 ? 1 : 0;
