// SPDX-License-Identifier: Apache-2.0
// Confluent's Protobuf serializers for Node: `write|read URL DESCRIPTORS RECORDS` prints a line for each record of a JSON file.
const { readFileSync } = require('node:fs');
const { createFileRegistry, fromBinary, fromJson, toJson } = require('@bufbuild/protobuf');
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
const { ProtobufDeserializer, ProtobufSerializer, SchemaRegistryClient, SerdeType } = require('@confluentinc/schemaregistry');

const [command, url, descriptors, records] = process.argv.slice(2);
const client = new SchemaRegistryClient({ baseURLs: [url] });
const types = createFileRegistry(fromBinary(FileDescriptorSetSchema, readFileSync(descriptors)));

async function write({ topic, message, value, settings }) {
  const serializer = new ProtobufSerializer(client, SerdeType.VALUE, settings);
  serializer.registry.add(types.getMessage(message));
  return (await serializer.serialize(topic, fromJson(types.getMessage(message), value))).toString('hex');
}

async function read({ topic, hex }) {
  const value = await new ProtobufDeserializer(client, SerdeType.VALUE, {}).deserialize(topic, Buffer.from(hex, 'hex'));
  return JSON.stringify({ message: value.$typeName, value: toJson(types.getMessage(value.$typeName), value) });
}

async function main() {
  for (const record of JSON.parse(readFileSync(records, 'utf8'))) console.log(await { write, read }[command](record));
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
