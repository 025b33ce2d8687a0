// SPDX-License-Identifier: Apache-2.0
// Copies the topic "in" to the topic NAME in transactions, until an error: node copier.js HOST:PORT NAME [CA.pem]
'use strict';
const fs = require('node:fs');
const { Kafka, logLevel } = require('kafkajs');

const [broker, name, authority] = process.argv.slice(2);
const kafka = new Kafka({
  brokers: [broker],
  ssl: authority ? { ca: fs.readFileSync(authority) } : false,
  logLevel: logLevel.NOTHING,
  connectionTimeout: 10000,
  retry: { retries: 30, maxRetryTime: 1000 },
});

function fail(reason) {
  console.error(reason);
  process.exit(1);
}

async function main() {
  const producer = kafka.producer({ transactionalId: name, idempotent: true, maxInFlightRequests: 1, retry: { retries: 30, maxRetryTime: 1000 } });
  await producer.connect();
  // kafkajs does not ask for stable offsets. It may read them only after this call has ended its predecessor's transaction.
  let transaction = await producer.transaction();
  const consumer = kafka.consumer({ groupId: name, sessionTimeout: 15000, heartbeatInterval: 1000, maxWaitTimeInMs: 300 });
  let joins = 0;
  consumer.on(consumer.events.GROUP_JOIN, () => ++joins > 1 && fail('joined again'));
  consumer.on(consumer.events.CRASH, event => fail(event.payload.error));
  await consumer.connect();
  await consumer.subscribe({ topic: 'in', fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachBatch: async ({ batch }) => {
      try {
        await transaction.send({ topic: name, messages: batch.messages.map(({ value }) => ({ value, partition: batch.partition })) });
        const partitions = [{ partition: batch.partition, offset: String(BigInt(batch.lastOffset()) + 1n) }];
        await transaction.sendOffsets({ consumerGroupId: name, topics: [{ topic: 'in', partitions }] });
        await transaction.commit();
        transaction = await producer.transaction();
      } catch (error) {
        fail(error);
      }
    },
  });
}

main().catch(fail);
