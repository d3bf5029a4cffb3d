"""
A Kafka-compatible broker for tests.

    from blumfeld import Blumfeld

    with Blumfeld(topics={"orders": 3}) as kafka:
        kafka.produce("orders", "one")
        assert [message.value for message in kafka.messages("orders")] == ["one"]

With pytest, the fixture `blumfeld` is such a broker.
"""

import os

# pytest loads this package in every run, also for tests that need no broker.
lazy from .aio import AsyncBlumfeld
lazy from .broker import Blumfeld
lazy from .cluster import Cluster
lazy from .errors import BlumfeldError, WaitTimeoutError
lazy from .faults import Fault
lazy from .messages import Message
lazy from .other_kafka import NeedsBlumfeldError

__all__ = [
    "AsyncBlumfeld",
    "Blumfeld",
    "BlumfeldError",
    "Cluster",
    "Fault",
    "Message",
    "NeedsBlumfeldError",
    "WaitTimeoutError",
]
__version__ = "3.0.0"


def _uses_other_kafka() -> bool:
    return os.environ.get("BLUMFELD_KAFKA", "").strip() != ""
