"""
A Kafka-compatible broker for tests.

    from blumfeld import Blumfeld

    with Blumfeld(topics={"orders": 3}) as kafka:
        kafka.produce("orders", "one")
        assert [message.value for message in kafka.messages("orders")] == ["one"]

With pytest, the fixture `blumfeld` is such a broker.
"""

from __future__ import annotations

import os
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from .aio import AsyncBlumfeld
    from .broker import Blumfeld
    from .cluster import Cluster
    from .errors import BlumfeldError, WaitTimeoutError
    from .faults import Fault
    from .messages import Message
    from .other_kafka import NeedsBlumfeldError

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
__version__ = "1.6.0"

_MODULES = {
    "AsyncBlumfeld": "aio",
    "Blumfeld": "broker",
    "BlumfeldError": "errors",
    "Cluster": "cluster",
    "Fault": "faults",
    "Message": "messages",
    "NeedsBlumfeldError": "other_kafka",
    "WaitTimeoutError": "errors",
}


def _uses_other_kafka() -> bool:
    return os.environ.get("BLUMFELD_KAFKA", "").strip() != ""


def __getattr__(name: str) -> object:
    """Imports only what is used: pytest loads this package in every run, also for tests that need no broker."""
    if name not in _MODULES:
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from importlib import import_module

    return getattr(import_module(f".{_MODULES[name]}", __name__), name)
