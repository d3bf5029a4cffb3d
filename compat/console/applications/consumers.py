"""Healthy consumers with librdkafka or kafka-python. `healthy.ts` describes the arguments."""

import os
import sys
import threading
import time

LIBRARY, BOOTSTRAP, *CONSUMERS = sys.argv[1:]


def librdkafka(name, reset):
    from confluent_kafka import Consumer

    consumer = Consumer({"bootstrap.servers": BOOTSTRAP, "group.id": name, "auto.offset.reset": reset})
    consumer.subscribe([name])
    while True:
        message = consumer.poll(1)
        if message is not None and not message.error():
            yield message


def kafka_python(name, reset):
    from kafka import KafkaConsumer

    return KafkaConsumer(name, bootstrap_servers=BOOTSTRAP, group_id=name, auto_offset_reset=reset, max_poll_records=50)


def consume(name, work_ms, style):
    records = librdkafka if LIBRARY == "librdkafka" else kafka_python
    for _ in records(name, "latest" if style == "latest" else "earliest"):
        time.sleep(int(work_ms) / 1000)
        os.write(1, f"{name}\n".encode())


for one in CONSUMERS:
    threading.Thread(target=consume, args=one.split(":")).start()
