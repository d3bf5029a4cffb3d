"""Lets one thread end a call that blocks another."""

from __future__ import annotations

import socket
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar


class Cancellation:
    def __init__(self) -> None:
        self.is_cancelled = False
        self._socket: socket.socket | None = None

    @contextmanager
    def activate(self) -> Iterator[None]:
        """Applies to the calls within the block, also in threads that get a copy of its context."""
        token = current_cancellation.set(self)
        try:
            yield
        finally:
            current_cancellation.reset(token)

    def watch(self, response_socket: socket.socket) -> None:
        self._socket = response_socket
        if self.is_cancelled:
            self.cancel()

    def cancel(self) -> None:
        self.is_cancelled = True
        if self._socket is not None:
            # The response may have arrived, which closes the socket.
            with suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)


current_cancellation: ContextVar[Cancellation | None] = ContextVar("cancellation", default=None)
