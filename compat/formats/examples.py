"""Fills topics of the broker in the argument. Prints `TOPIC KEY-FORMAT VALUE-FORMAT` for each of them."""
import gzip
import json
import sys

import msgpack
from confluent_kafka import Producer
from shop import AVSC, PROTO, Order, avro_bytes

COUNT = 200
START_SECONDS = 1_767_225_600
STATES = ["NEW", "PAID", "SHIPPED"]


def plain(i):
    return {"order_id": i + 1, "customer": f"Müller {i % 7}", "status": STATES[i % 3], "total": i * 2.5}


def protobuf(i):
    return Order(
        order_id=i + 1,
        customer_name=f"Müller {i % 7}",
        status=STATES[i % 3],
        total={"currency_code": "EUR", "minor_units": i * 250},
        lines=[{"article_name": "ball", "count": 2, "weight": 0.1}],
        created_at={"seconds": START_SECONDS + i},
    ).SerializeToString()


TOPICS = {
    "orders-msgpack": ("msgpack", lambda i: msgpack.packb({**plain(i), "created": msgpack.Timestamp(START_SECONDS + i)})),
    "orders-gzip": ("gzip:json", lambda i: gzip.compress(json.dumps(plain(i)).encode())),
    "orders-protobuf": (PROTO, protobuf),
    "orders-avro": (AVSC, lambda i: avro_bytes({**plain(i), "counts": [1, i], "counters": {}, "token": b"\x00\xff"})),
}

errors = []
producer = Producer({"bootstrap.servers": sys.argv[1], "on_delivery": lambda error, _: error and errors.append(error)})
for topic, (name, value_of) in TOPICS.items():
    for i in range(COUNT):
        producer.produce(topic, value_of(i), f"order-{i + 1}")
    if producer.flush(60) > 0 or errors:
        sys.exit(f"{topic} was not written: {errors[:1]}")
    print(topic, "text", name)
