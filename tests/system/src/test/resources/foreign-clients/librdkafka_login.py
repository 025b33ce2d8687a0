# SPDX-License-Identifier: Apache-2.0

# Writes one record with librdkafka, which gets its token from a log-in service: librdkafka_login.py HOST:PORT TOPIC URL-OF-TOKENS.
# Says "ok", or "refused" and what it was told.
import sys

from confluent_kafka import KafkaError, Producer

address, topic, tokens = sys.argv[1:]
refusals = []
outcomes = []


def told(error):
    if error.code() == KafkaError._AUTHENTICATION:
        refusals.append(error.str())


producer = Producer({
    "bootstrap.servers": address,
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.mechanisms": "OAUTHBEARER",
    "sasl.oauthbearer.method": "oidc",
    "sasl.oauthbearer.client.id": "robot",
    "sasl.oauthbearer.client.secret": "s3cret",
    "sasl.oauthbearer.token.endpoint.url": tokens,
    "message.timeout.ms": 60000,
    "error_cb": told,
})
producer.produce(topic, "hello", on_delivery=lambda error, message: outcomes.append(error))
while not refusals and not outcomes:
    producer.poll(0.2)
if refusals:
    print("refused", refusals[0])
    producer.purge()
else:
    print("ok" if outcomes[0] is None else outcomes[0])
