// SPDX-License-Identifier: Apache-2.0
// The serializers of Confluent and of kafkajs. `NAME write URL` prints records; `NAME read URL FILE` prints what is in those of a file.
const { readFileSync } = require('node:fs');
const SCHEMAS = require('./schemas.json');

const [name, command, url, file] = process.argv.slice(2);
const ORDER = { client: name, to: { city: 'Köln' } };
const references = (kind) => [{ name: SCHEMAS[kind].name, subject: `address-${kind}`, version: 1 }];

function confluent() {
  const sr = require('@confluentinc/schemaregistry');
  const { create, createFileRegistry, fromJson } = require('@bufbuild/protobuf');
  const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
  const client = new sr.SchemaRegistryClient({ baseURLs: [url] });
  const field = (name, number, more) => ({ name, number, label: 'LABEL_OPTIONAL', type: 'TYPE_STRING', ...more });
  const proto = (name, message, fields, dependency) =>
    ({ name, package: 'shop', syntax: 'proto3', dependency, messageType: [{ name: message, field: fields }] });
  const files = createFileRegistry(fromJson(FileDescriptorSetSchema, { file: [
    proto('address.proto', 'Address', [field('city', 1)], []),
    proto('order.proto', 'Order', [field('client', 1), field('to', 2, { type: 'TYPE_MESSAGE', typeName: '.shop.Address' })], ['address.proto']),
  ] }));
  return {
    async write(kind, topic) {
      if (kind === 'PROTOBUF') {
        const serializer = new sr.ProtobufSerializer(client, sr.SerdeType.VALUE, { autoRegisterSchemas: true });
        serializer.registry.add(files.getMessage('shop.Order'));
        return serializer.serialize(topic, create(files.getMessage('shop.Order'), ORDER));
      }
      await client.register(`address-${kind}`, { schemaType: kind, schema: SCHEMAS[kind].address });
      await client.register(`${topic}-value`, { schemaType: kind, schema: SCHEMAS[kind].order, references: references(kind) });
      const Serializer = kind === 'AVRO' ? sr.AvroSerializer : sr.JsonSerializer;
      return new Serializer(client, sr.SerdeType.VALUE, { useLatestVersion: true }).serialize(topic, ORDER);
    },
    read(kind, topic, data) {
      const Deserializer = { AVRO: sr.AvroDeserializer, JSON: sr.JsonDeserializer, PROTOBUF: sr.ProtobufDeserializer }[kind];
      return new Deserializer(client, sr.SerdeType.VALUE, {}).deserialize(topic, data);
    },
  };
}

function kafkajs() {
  const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
  const registry = () => new SchemaRegistry({ host: url });
  return {
    async write(type, topic) {
      await registry().register({ type, schema: SCHEMAS[type].address }, { subject: `address-${type}` });
      const { id } = await registry().register({ type, schema: SCHEMAS[type].order, references: references(type) }, { subject: `${topic}-value` });
      return registry().encode(id, ORDER);
    },
    read: (kind, topic, data) => registry().decode(data),
  };
}

async function main() {
  const client = { confluent, kafkajs }[name]();
  if (command === 'write') {
    for (const kind of Object.keys(SCHEMAS)) {
      console.log(kind, name, (await client.write(kind, `${name}-${kind}`)).toString('hex'));
    }
    return;
  }
  for (const line of readFileSync(file, 'utf8').trim().split('\n')) {
    const [kind, writer, hex] = line.split(' ');
    const order = await client.read(kind, `${writer}-${kind}`, Buffer.from(hex, 'hex'));
    console.log(kind, order.client, order.to.city);
  }
}

main().catch((error) => {
  console.error(error);
  process.exit(1);
});
