# SPDX-License-Identifier: Apache-2.0

# Writes the lines it gets with librdkafka until there are no more: librdkafka_writer.py HOST:PORT,... TOPIC ACKS, where ACKS is idempotent, all, 1 or 0.
# Says of each what became of it. kcat would end where its topic is gone for a moment.
import sys

from confluent_kafka import KafkaException, Producer

address, topic, acks = sys.argv[1:]
producer = Producer({
    "bootstrap.servers": address,
    "enable.idempotence": acks == "idempotent",
    "acks": "all" if acks == "idempotent" else acks,
    "topic.metadata.refresh.interval.ms": 1000,
    "linger.ms": 0,
})


def told(error, message):
    print("ok" if error is None else "failed", message.value().decode(), "" if error is None else error, flush=True)


for line in sys.stdin:
    value = line.strip()
    try:
        producer.produce(topic, value, on_delivery=told)
    except (BufferError, KafkaException) as refused:
        print("failed", value, refused, flush=True)
    producer.poll(0)
producer.flush()
