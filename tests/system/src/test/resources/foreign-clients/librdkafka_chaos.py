# SPDX-License-Identifier: Apache-2.0
"""An idempotent producer for the chaos runs. Usage: librdkafka_chaos.py BOOTSTRAP TOPIC

Each input line is "partition value size". Each output line is "value offset error", with the offset -1 after an error.
"""
import sys

from confluent_kafka import Producer

bootstrap, topic = sys.argv[1:]
# A record that timed out would make the producer take a new epoch, and repeat later records.
producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True, "message.timeout.ms": 0, "log_level": 0})


def report(error, message):
    offset = -1 if error or message.offset() is None else message.offset()
    print(int.from_bytes(message.value()[:8], "big"), offset, error.name() if error else "NONE", flush=True)


for line in sys.stdin:
    partition, value, size = map(int, line.split())
    producer.produce(topic, value.to_bytes(8, "big").ljust(size, b"\0"), partition=partition, on_delivery=report)
    producer.poll(0)
producer.flush(25)
