// SPDX-License-Identifier: Apache-2.0
// The ways in which other programs place and encode the model's records.

/** Returns the partition that librdkafka chooses. */
export function crc32Partition(key, partitions) {
  let crc = ~0;
  for (const byte of Buffer.from(key)) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? 0xedb88320 : 0);
  }
  return (~crc >>> 0) % partitions;
}

/** Without a partition, a record goes where Java's producer puts it. */
export const PARTITIONERS = {
  java: () => undefined,
  librdkafka: crc32Partition,
  scattered: (key, partitions, below) => below(partitions),
};

const ORDER_SCHEMA = {
  type: 'struct',
  optional: true,
  fields: [
    { field: 'id', type: 'int64' },
    { field: 'status', type: 'string' },
    { field: 'amount', type: 'bytes', name: 'org.apache.kafka.connect.data.Decimal', parameters: { scale: '1' } },
  ],
};

/** Each returns the value for an order, or for its deletion. Kafka Connect can write a deletion as JSON. */
export const FORMATS = {
  json: (order) => order && JSON.stringify(order),
  unwrapped: (order) => JSON.stringify(order),
  connect: (order) => JSON.stringify({ schema: ORDER_SCHEMA, payload: order && { ...order, amount: Buffer.of(10 * order.amount).toString('base64') } }),
};

/** Reverses each of the formats. */
export function decode(value) {
  const json = JSON.parse(value);
  if (!json?.schema) return json;
  return json.payload && { ...json.payload, amount: Buffer.from(json.payload.amount, 'base64')[0] / 10 };
}
