"""Writes 150 orders, and ends. MISTAKE selects its mistake in ../README.md."""

import json
import os
import sys
import time

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": True})
errors = []
for order in range(150):
    producer.produce("orders", json.dumps({"id": order}), str(order), on_delivery=lambda error, _: error and errors.append(error))
    producer.poll(0)
    time.sleep(0.02)

unsent_count = producer.flush(5)
if errors or (unsent_count > 0 and os.environ.get("MISTAKE") != "ignores-flush"):
    sys.exit(f"{unsent_count} orders are not sent, and {len(errors)} have failed")
