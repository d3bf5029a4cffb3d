"""Collects orders for half a second, and inserts them in another half. See ../README.md."""

import json
import os
import time
from contextlib import suppress
from pathlib import Path

from confluent_kafka import Consumer, KafkaException

is_right = os.environ.get("MISTAKE") != "default-commits"
consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.offset.store": not is_right,
    }
)
consumer.subscribe(["orders"])
while True:
    messages = consumer.consume(100, 0.5)
    for error in [message.error() for message in messages if message.error()]:
        # The client never asks for them again: see ../FINDINGS.md.
        if "Failed to fetch committed offsets" in error.str():
            raise KafkaException(error)
    messages = [message for message in messages if not message.error()]
    if messages:
        time.sleep(0.5)
    for message in messages:
        with suppress(ValueError, TypeError):
            order = json.loads(message.value())
            Path(os.environ["BLUMFELD_RUN_DIR"], f"order,{order['id']},{order['product']},{order['sum']}").touch()
        if is_right:
            # The next owner of a revoked partition gets the record again.
            with suppress(KafkaException):
                consumer.store_offsets(message)
