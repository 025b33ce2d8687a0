# SPDX-License-Identifier: Apache-2.0
"""A producer and a group of librdkafka, for MirrorCutoverIT. Commands: start ADDRESS TOPIC, seen, stop."""
import sys
import threading
import time

from confluent_kafka import Consumer, KafkaException, Producer

PARTITIONS = 3


class Pauses:
    last = longest = 0

    def event(self, *_):
        now = time.monotonic()
        self.longest = max(self.longest, now - (self.last or now))
        self.last = now


class Traffic:
    def __init__(self, address, topic):
        self.address, self.topic = address, topic
        self.sent = self.repeated = 0
        self.seen = set()
        self.acknowledged, self.polled = Pauses(), Pauses()
        self.writes = self.reads = True
        self.writer = threading.Thread(target=self.write)
        self.reader = threading.Thread(target=self.read)
        self.writer.start()
        self.reader.start()

    def producer(self):
        return Producer({"bootstrap.servers": self.address, "enable.idempotence": True})

    def send(self, producer, **more):
        producer.produce(self.topic, str(self.sent), partition=self.sent % PARTITIONS, **more)
        self.sent += 1

    def write(self):
        producer = self.producer()
        while self.writes:
            self.send(producer, on_delivery=self.acknowledged.event)
            producer.poll(0)
            time.sleep(0.001)
        new = self.producer()
        producer.flush()
        for _ in range(1000):
            self.send(new)
        new.flush()

    def read(self):
        consumer = Consumer({"bootstrap.servers": self.address, "group.id": self.topic,
                             "enable.auto.commit": False, "auto.offset.reset": "earliest"})
        consumer.subscribe([self.topic])
        while self.reads:
            records = [it for it in consumer.consume(100, 0.02) if not it.error()]
            for record in records:
                self.repeated += record.value() in self.seen
                self.seen.add(record.value())
            if records:
                if self.writes:
                    self.polled.event()
                try:
                    consumer.commit(asynchronous=False)
                except KafkaException as rejected:
                    print(rejected, file=sys.stderr)
        consumer.close()

    def stop(self):
        self.writes = False
        self.writer.join()
        deadline = time.monotonic() + 60
        while len(self.seen) < self.sent and time.monotonic() < deadline:
            time.sleep(0.02)
        self.reads = False
        self.reader.join()
        return "%d %d %d %d %d" % (self.sent, len(self.seen), self.repeated,
                                   self.acknowledged.longest * 1000, self.polled.longest * 1000)


for line in sys.stdin:
    command, *words = line.split()
    if command == "start":
        traffic = Traffic(*words)
    print(traffic.stop() if command == "stop" else len(traffic.seen), flush=True)
