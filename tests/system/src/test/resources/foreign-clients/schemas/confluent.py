# SPDX-License-Identifier: Apache-2.0
"""Confluent's Python serializers. `write URL` prints records; `read URL FILE` prints what is in those of a file.

`bytes URL HEX` prints the record of one value with the Avro schema "bytes".
"""
import json
import sys

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format

SCHEMAS = json.load(open("schemas.json"))
ORDER = {"client": "python", "to": {"city": "Köln"}}
FILES = [
    """name: "address.proto" package: "shop" syntax: "proto3"
       message_type { name: "Address" field { name: "city" number: 1 label: LABEL_OPTIONAL type: TYPE_STRING } }""",
    """name: "order.proto" package: "shop" syntax: "proto3" dependency: "address.proto"
       message_type { name: "Order"
         field { name: "client" number: 1 label: LABEL_OPTIONAL type: TYPE_STRING }
         field { name: "to" number: 2 label: LABEL_OPTIONAL type: TYPE_MESSAGE type_name: ".shop.Address" } }""",
]
pool = descriptor_pool.DescriptorPool()
for text in FILES:
    pool.AddSerializedFile(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()).SerializeToString())
Order = message_factory.GetMessageClass(pool.FindMessageTypeByName("shop.Order"))


def client():
    return SchemaRegistryClient({"url": sys.argv[2]})


def serializer(kind, conf):
    registry = client()
    if kind == "PROTOBUF":
        return ProtobufSerializer(Order, registry, conf)
    texts = SCHEMAS[kind]
    registry.register_schema("address-" + kind, Schema(texts["address"], kind))
    order = Schema(texts["order"], kind, [SchemaReference(texts["name"], "address-" + kind, 1)])
    if kind == "AVRO":
        return AvroSerializer(registry, order, conf=conf)
    return JSONSerializer(order, registry, conf=conf)


def read(kind, data, context):
    if kind == "PROTOBUF":
        order = ProtobufDeserializer(Order, {}, client())(data, context)
        return order.client, order.to.city
    reader = AvroDeserializer(client()) if kind == "AVRO" else JSONDeserializer(None, schema_registry_client=client())
    order = reader(data, context)
    return order["client"], order["to"]["city"]


if sys.argv[1] == "write":
    for kind in SCHEMAS:
        order = Order(**ORDER) if kind == "PROTOBUF" else ORDER
        context = SerializationContext("python-" + kind, MessageField.VALUE, [])
        data = serializer(kind, {})(order, context)
        assert serializer(kind, {"auto.register.schemas": False})(order, context) == data
        assert serializer(kind, {"auto.register.schemas": False, "use.latest.version": True})(order, context) == data
        bare = serializer(kind, {"schema.id.serializer": header_schema_id_serializer})(order, context)
        assert context.headers and read(kind, bare, context) == ("python", "Köln")
        print(kind, "python", data.hex())
elif sys.argv[1] == "bytes":
    print(AvroSerializer(client(), '"bytes"')(bytes.fromhex(sys.argv[3]), SerializationContext("bytes", MessageField.VALUE)).hex())
else:
    for kind, writer, data in map(str.split, open(sys.argv[3])):
        print(kind, *read(kind, bytes.fromhex(data), SerializationContext(writer + "-" + kind, MessageField.VALUE)))
