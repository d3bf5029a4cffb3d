"""Starts a consumer for each input line NAME STYLE PROTOCOL. It prints NAME and hangs at the value `poison`."""

import os
import sys
import threading

from confluent_kafka import Consumer, KafkaException, ShareConsumer


def process(message):
    if message.error():
        raise KafkaException(message.error())
    if message.value() == b"poison":
        os.write(sys.stdout.fileno(), f"{message.topic()}\n".encode())
        threading.Event().wait()


def consume(settings, name, protocol, commits_each_record):
    own = {"group.protocol": protocol, "auto.offset.reset": "earliest", "enable.auto.commit": not commits_each_record}
    consumer = Consumer(settings | own)
    consumer.subscribe([name])

    while True:
        message = consumer.poll(1)
        if message is None:
            continue
        process(message)
        if commits_each_record:
            consumer.commit(message=message, asynchronous=False)


def share(settings, name, accepts_each_record):
    consumer = ShareConsumer(
        settings | {"share.acknowledgement.mode": "explicit" if accepts_each_record else "implicit"}
    )
    consumer.subscribe([name])

    while True:
        for message in consumer.poll(1):
            process(message)
            if accepts_each_record:
                consumer.acknowledge(message)
                consumer.commit_sync()


def run(name, style, protocol):
    settings = {"bootstrap.servers": os.environ["BOOTSTRAP"], "group.id": name, "client.id": name}
    if protocol == "share":
        share(settings, name, style == "each")
    else:
        consume(settings, name, protocol, style == "each")


for line in sys.stdin:
    threading.Thread(target=run, args=line.split(), daemon=True).start()
os._exit(0)
