# SPDX-License-Identifier: Apache-2.0

# Copies the topic "in" to the topic NAME in transactions, until an error: librdkafka_copier.py HOST:PORT NAME [CA.pem]
import signal
import sys

from confluent_kafka import Consumer, Producer, TopicPartition

address, name, *authority = sys.argv[1:]
common = {"bootstrap.servers": address, "reconnect.backoff.max.ms": 1000}
if authority:
    common.update({"security.protocol": "ssl", "ssl.ca.location": authority[0]})
producer = Producer({**common, "transactional.id": name})
producer.init_transactions()
consumer = Consumer({
    **common,
    "group.id": name,
    "auto.offset.reset": "earliest",
    "enable.auto.commit": False,
    "session.timeout.ms": 15000,
})
consumer.subscribe(["in"])
while True:
    records = [record for record in consumer.consume(500, 0.3) if record.error() is None]
    if records:
        # send_offsets_to_transaction never returns if the group's coordinator has left the metadata (librdkafka#5511).
        signal.alarm(20)
        producer.begin_transaction()
        for record in records:
            producer.produce(name, record.value(), partition=record.partition())
        ends = {record.partition(): record.offset() + 1 for record in records}
        offsets = [TopicPartition("in", partition, offset) for partition, offset in ends.items()]
        producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
        producer.commit_transaction()
        signal.alarm(0)
