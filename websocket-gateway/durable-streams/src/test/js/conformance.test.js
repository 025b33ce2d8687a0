// SPDX-License-Identifier: Apache-2.0
import { runConformanceTests } from '@durable-streams/server-conformance-tests';

runConformanceTests({ baseUrl: String(process.env.STREAMS_URL) });
