# SPDX-License-Identifier: Apache-2.0
"""Confluent's Protobuf serializers for Python: `write|read URL DESCRIPTORS RECORDS` prints a line for each record of a JSON file."""
import json
import sys

from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory

command, url, descriptors, records = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})
pool = descriptor_pool.DescriptorPool()
with open(descriptors, "rb") as compiled:
    for file in descriptor_pb2.FileDescriptorSet.FromString(compiled.read()).file:
        pool.AddSerializedFile(file.SerializeToString())


class IndexReader(ProtobufDeserializer):
    """The deserializer returns the class that it is given. This one also keeps the type that it finds by the record's index."""

    written = None

    def _get_message_desc(self, *args):
        found = super()._get_message_desc(*args)
        self.written = self.written or found.full_name
        return found


with open(records) as listed:
    for record in json.load(listed):
        message = message_factory.GetMessageClass(pool.FindMessageTypeByName(record["message"]))
        context = SerializationContext(record["topic"], MessageField.VALUE)
        if command == "write":
            serializer = ProtobufSerializer(message, registry, record["settings"])
            print(serializer(json_format.ParseDict(record["value"], message()), context).hex())
        else:
            reader = IndexReader(message, {}, registry)
            value = json_format.MessageToDict(reader(bytes.fromhex(record["hex"]), context))
            print(json.dumps({"message": reader.written, "value": value}))
