"""Writes a record, and stays connected until standard input ends."""

import sys

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": sys.argv[1]})
producer.produce("orders", b"one")
producer.flush()
sys.stdin.read()
