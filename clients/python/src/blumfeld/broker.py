"""
A broker for tests, in a process of its own.

The classes of results are imported lazily, so that the process starts before that.
"""

import os
import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from datetime import datetime
from functools import cached_property
from pathlib import Path
from types import TracebackType
from typing import Literal, Self, overload

from . import _uses_other_kafka
from .clock import Clock
from .control import Control, Server, segment
from .errors import NEEDS_BLUMFELD, BlumfeldError, WaitTimeoutError
from .faults import Fault, Faults
from .messages import Content, Message, produce, read_messages
from .options import Options, Settings, Topics, text_of
from .process import Addresses, Process
from .times import Duration, milliseconds
from .waits import unfinished_waits
lazy from .aio import AsyncBlumfeld
lazy from .other_kafka import OtherKafka
lazy from .requests import Request, request_of
lazy from .results import AnsweredRequest, Explanation, Group, Hit, PartitionState, Snapshot

__tracebackhide__ = True  # pytest shows the line of the caller instead

Isolation = Literal["read_committed", "read_uncommitted"]

WAIT_SECONDS = 10
#: Between two calls of a condition that is a function.
POLL_SECONDS = 0.01


class Blumfeld:
    """
    A broker for tests, in a process of its own.

        with Blumfeld(topics={"orders": 3}) as kafka:
            producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})

    The process starts at once, and everything that needs the broker waits until it is ready. It ends with `stop()`, at
    the end of the `with` block, or with this process, even if this process is killed.
    """

    #: pytest's fixture creates the topics of a test's markers with it.
    _after_reset: Callable[[], None] | None = None
    _is_stopped = False

    def __init__(
        self,
        *,
        topics: Topics | None = None,
        settings: Settings | None = None,
        users: Mapping[str, str] | None = None,
        tls: Literal["auto"] | None = None,
        kafka_defaults: bool = False,
        data_dir: Path | str | None = None,
        requests: bool = False,
        like: Path | str | None = None,
        schemas: Mapping[str, Path | str] | None = None,
        worst_case: bool | float | str | None = None,
    ) -> None:
        """
        `topics` exist from the start and after each `reset`: `"orders"`, `["orders", "payments"]`, or `{"orders": 3}`
        with the number of partitions. `settings` are Kafka's, such as `{"log.retention.ms": 1000}`.

        With `users`, such as `{"alice": "secret"}`, clients have to authenticate. `tls="auto"` encrypts connections.

        `like="production.json"` behaves like the cluster of that profile, and `like="kafka:2.8"` like that release.
        By default, the variable `BLUMFELD_LIKE` decides.

        `worst_case=True` takes each step as late as Apache Kafka may, so that races show. A number up to 10 multiplies
        the delays, and a text such as `"2,-election"` also selects them by name. By default, the variable
        `BLUMFELD_WORST_CASE` decides.

        `schemas`, such as `{"orders-value": "order.avsc"}`, are in the schema registry from the start and after each
        `reset`. Files end in `.avsc`, `.proto` or `.json`.

        `kafka_defaults` selects Apache Kafka's defaults instead of the defaults for development. Groups and
        transactions then need three brokers.

        `data_dir` keeps the data after the end of the broker; by default, the data is temporary. `requests` records
        requests from the start.
        """
        self._options = Options(
            topics, settings, users, tls, kafka_defaults, data_dir, requests, like, schemas, worst_case
        )
        self._launch(["start", *self._options.flags()])

    def _launch(self, arguments: Sequence[str]) -> None:
        # The broker then also listens on ::1, the other address of localhost.
        variables = {"BLUMFELD_HAS_DEFAULT_HOST": "true", **self._options.passwords()}
        self._server: Server = start_server(arguments, variables)
        self._arguments = arguments
        self._owner_pid = os.getpid()
        self._is_stopped = False

    @property
    def bootstrap_servers(self) -> str:
        """`host:port`, for `bootstrap.servers` of Kafka clients."""
        return self._server.addresses.bootstrap_servers

    @property
    def schema_registry_url(self) -> str:
        """The address of the broker's own schema registry."""
        return self._server.addresses.schema_registry_url

    @property
    def control_url(self) -> str:
        """The address of the control interface."""
        return self._server.addresses.control_url

    @property
    def control_token(self) -> str:
        """The bearer token that the control interface requires for changes."""
        return self._server.addresses.control_token

    @property
    def console_url(self) -> str:
        """The address of the console, for a browser."""
        return f"{self.control_url}/?token={self.control_token}"

    @property
    def ca_file(self) -> Path:
        """With `tls="auto"`: the file with the certificate that clients have to trust, for `ssl.ca.location`."""
        if self._options.tls is None:
            raise ValueError('the broker has no certificate; start it with tls="auto"')
        return self._server.addresses.ca_file

    @property
    def ca(self) -> str:
        """With `tls="auto"`: the certificate that clients have to trust, as PEM text."""
        return self.ca_file.read_text(encoding="ascii")

    def client_settings(self, user: str | None = None) -> dict[str, str]:
        """
        The settings with which clients connect, for confluent-kafka: `Producer(kafka.client_settings())`.

        With `users`, the client authenticates as `user`, or as the first one.
        """
        users, tls = self._options.users or {}, self._options.tls
        settings = {"bootstrap.servers": self.bootstrap_servers}
        if users or tls:
            settings["security.protocol"] = f"{'SASL_' if users else ''}{'SSL' if tls else 'PLAINTEXT'}"
        if tls:
            settings["ssl.ca.location"] = str(self.ca_file)
        if user is not None and user not in users:
            raise ValueError(f"there is no user {user}; the users of this broker are {list(users)}")
        if users:
            name = next(iter(users)) if user is None else user
            # Kafka accepts only ASCII in the messages of SCRAM.
            mechanism = "SCRAM-SHA-512" if name.isascii() else "PLAIN"
            settings |= {"sasl.mechanism": mechanism, "sasl.username": name, "sasl.password": users[name]}
        return settings

    @property
    def log(self) -> str:
        """The latest warnings and errors of the broker. They also go to the logger `blumfeld`."""
        return self._server.log

    @cached_property
    def _control(self) -> Control:
        return Control(self._server)

    @cached_property
    def faults(self) -> Faults:
        """Faults to inject, such as `kafka.faults.on("Produce").after().disconnect().once()`."""
        return Faults(self._control)

    @cached_property
    def time(self) -> Clock:
        """The broker's clock: `kafka.time.advance(timedelta(days=7))` runs everything that is due within a week."""
        return Clock(self._control)

    @cached_property
    def aio(self) -> AsyncBlumfeld:
        """The same functions for asyncio: `await kafka.aio.wait_for(topic="orders", messages=3)`."""
        return AsyncBlumfeld(self)

    def create_topic(
        self,
        name: str,
        partitions: int | None = None,
        *,
        replicas: int | None = None,
        configs: Mapping[str, object] | None = None,
    ) -> None:
        """Creates a topic, which exists until the next `reset`."""
        body = {
            "name": name,
            "partitions": partitions,
            "replicationFactor": replicas,
            "configs": {key: text_of(value) for key, value in (configs or {}).items()},
        }
        self._control.call("POST", "topics", body=body)

    def delete_topic(self, name: str) -> None:
        """Deletes a topic and its records."""
        self._control.call("DELETE", f"topics/{segment(name)}")

    def partitions(self, topic: str) -> list[PartitionState]:
        """The leader, the replicas, the in-sync replicas and the offsets of each partition."""
        return [PartitionState._of(one) for one in self._control.get(f"topics/{segment(topic)}")["partitions"]]

    def produce(
        self,
        topic: str,
        value: Content,
        *,
        key: Content = None,
        headers: Mapping[str, Content] | Iterable[tuple[str, Content]] = (),
        partition: int | None = None,
        timestamp: int | None = None,
    ) -> tuple[int, int]:
        """
        Writes a record to an existing topic without a Kafka client. Returns the partition and the offset.

        Without `partition`, the key selects the partition, as in Kafka clients.
        """
        return produce(self._control, topic, value, key=key, headers=headers, partition=partition, timestamp=timestamp)

    def messages(
        self,
        topic: str,
        *,
        partition: int | None = None,
        from_: int | datetime | None = None,
        to: int | None = None,
        limit: int | None = None,
        isolation: Isolation = "read_committed",
        decoded: bool = False,
    ) -> list[Message]:
        """
        The messages of a topic as consumers get them, newest last.

        `from_` is the first offset in each partition, or the time of the first messages. `to` is the offset after the
        last message. `limit` selects the newest messages, or with `from_` the oldest ones.

        With `decoded=True`, `message.decoded` is JSON by the schemas in the schema registry: `{"value": {"id": 1}}`.
        """
        return read_messages(
            self._control,
            topic,
            partition=partition,
            from_=from_,
            to=to,
            limit=limit,
            isolation=isolation,
            decoded=decoded,
        )

    def requests(
        self,
        *,
        api: str | None = None,
        topic: str | None = None,
        client_id: str | None = None,
        connection_id: int | None = None,
    ) -> list[Request]:
        """The latest requests of clients, newest last. The first call starts the recording, unless it has begun."""
        answer = self._control.get(
            "requests", api=api, topic=topic, client_id=client_id, connection_id=connection_id, limit=10_000
        )
        return [request_of(self._control, one) for one in answer["requests"]]

    @overload
    def wait_for(
        self,
        *,
        topic: str,
        messages: int,
        partition: int | None = None,
        isolation: Isolation = "read_committed",
        decoded: bool = False,
        timeout: Duration = WAIT_SECONDS,
    ) -> list[Message]: ...

    @overload
    def wait_for(
        self,
        *,
        group: str,
        state: str | None = None,
        members: int | None = None,
        ready: bool | None = None,
        lag: int | None = None,
        auto_offset_reset: Literal["earliest", "latest"] | None = None,
        timeout: Duration = WAIT_SECONDS,
    ) -> Group: ...

    @overload
    def wait_for(
        self,
        *,
        request: str,
        topic: str | None = None,
        partition: int | None = None,
        group_id: str | None = None,
        transactional_id: str | None = None,
        client_id: str | None = None,
        timeout: Duration = WAIT_SECONDS,
    ) -> AnsweredRequest: ...

    @overload
    def wait_for(self, *, fault: Fault, hits: int = 1, timeout: Duration = WAIT_SECONDS) -> Hit: ...

    @overload
    def wait_for[T](self, condition: Callable[[], T], *, timeout: Duration = WAIT_SECONDS) -> T: ...

    def wait_for(
        self,
        condition: Callable[[], object] | None = None,
        *,
        fault: Fault | None = None,
        hits: int = 1,
        timeout: Duration = WAIT_SECONDS,
        **given: object,
    ) -> object:
        """
        Waits until a condition is met, and returns what met it. After `timeout`, raises `WaitTimeoutError`.

        - `topic="orders", messages=3`: the topic has at least three messages. It need not exist yet.
        - `group="billing"`: the group is stable, with `members=2` and exactly two members, or in another `state`.
        - `group="billing", ready=True`: its consumers have a position in each partition, and so get the next record.
        - `group="billing", lag=0`: the group has read everything.
        - `request="Produce", topic="orders"`: the broker has answered the next such request.
        - `fault=fault`: the fault has affected a request, or with `hits=3` three requests.
        - a function: it returns a true value, and raises nothing.
        """
        if "timeout_ms" in given:
            raise TypeError("wait_for takes no timeout_ms; pass timeout, in seconds")
        if condition is not None:
            if given:
                raise TypeError(f"a function is the whole condition; leave out {', '.join(given)}")
            return wait_until(condition, timeout)
        if fault is not None:
            return wait_for_hits(fault, hits, timeout)
        parameters = {name: value for name, value in given.items() if name != "decoded"}
        with unfinished_waits.track(lambda: describe_condition(self._control, parameters)):
            met = self._control.get("wait", **parameters, timeout_ms=milliseconds(timeout))
        if "messages" in met:
            # These messages have their exact bytes.
            chosen = {name: value for name, value in given.items() if name in ("partition", "isolation", "decoded")}
            return self.messages(str(given["topic"]), **chosen)  # type: ignore[arg-type]
        return Group._of(met["group"]) if "group" in met else AnsweredRequest._of(met["request"])

    def explain(
        self, *, group: str | None = None, topic: str | None = None, transactional_id: str | None = None
    ) -> Explanation:
        """
        Finds out why a consumer gets no records, a group keeps rebalancing or a transaction stays open.

        Takes exactly one argument. For a group, it observes the members for one to several seconds.
        """
        return Explanation._of(
            self._control.get("explain", group=group, topic=topic, transactional_id=transactional_id)
        )

    def expel(self, group: str, member: str | None = None) -> list[str]:
        """
        Removes all members of a group, as if their sessions had expired. Returns their member ids.

        `member` selects one of them by its member id, its `group.instance.id` or its client id.
        """
        expelled: list[str] = self._control.call("POST", "group/expel", {"group": group, "member": member})["memberIds"]
        return expelled

    def rebalance(self, group: str) -> int:
        """Starts a rebalance of a group, whose members stay. Returns their number."""
        return int(self._control.call("POST", "group/rebalance", {"group": group})["members"])

    def truncate(self, topic: str, partition: int, offset: int) -> int:
        """
        Loses the records of a partition from this offset on, as an unclean leader election does.

        Whole batches are lost. Returns the offset of the next record.
        """
        path = f"topics/{segment(topic)}/partitions/{partition}/truncate"
        return int(self._control.call("POST", path, body={"offset": offset})["endOffset"])

    def restart(self, pause: Duration = 0) -> None:
        """
        Stops the broker cleanly, and starts it again after the pause, with the same data and at the same address.

        In a cluster, the brokers restart one after another.
        """
        for broker in self._control.get("brokers")["brokers"]:
            body = {"pauseMs": milliseconds(pause)}
            self._control.call("POST", f"brokers/{broker['nodeId']}/restart", body=body)

    def reset(self) -> None:
        """Deletes everything between two tests, except for `topics`, which are empty then. Clients stay connected."""
        self._control.call("POST", "reset")
        if self._after_reset is not None:
            self._after_reset()

    def clear(self) -> None:
        """
        Deletes the records between two tests, moves all groups to the end, and removes faults. Offsets go on.

        Topics, members, producers, schemas and the changelogs of Kafka Streams stay.
        """
        self._control.call("POST", "clear")

    def snapshot(self, name: str) -> None:
        """Saves all data of the running broker under a name."""
        self._control.call("PUT", f"snapshots/{segment(name)}")

    def restore(self, name: str) -> None:
        """Restores a snapshot, any number of times. Clients stay connected."""
        self._control.call("POST", f"snapshots/{segment(name)}/restore")

    def snapshots(self) -> list[Snapshot]:
        """The snapshots that `restore` accepts, the oldest first."""
        return [Snapshot._of(one) for one in self._control.get("snapshots")["snapshots"]]

    def fork(self) -> Self:
        """
        Starts a copy of this broker with all its data, at another address.

        The copy ends with its `stop()`, or when this broker stops or is reset.
        """
        copy = type(self).__new__(type(self))
        copy._options = self._options
        copy._server = _Fork(self._server, self._control, self._control.call("POST", "fork"))
        return copy

    def start(self) -> Self:
        """
        Waits until the broker is ready. Only needed to notice early that it cannot start.

        After `stop()`, it starts a new broker at a new address, which is empty unless it has a `data_dir`.
        """
        if self._is_stopped and isinstance(self._server, _Fork):
            raise BlumfeldError("a stopped copy cannot start again; call fork() for a new one", "unavailable")

        # `stop()` in a forked process leaves the broker of its parent running.
        if self._is_stopped and os.getpid() == self._owner_pid:
            self._launch(self._arguments)
            # `faults`, `time` and `aio` keep this object.
            self._control._server = self._server

        _ = self._server.addresses
        return self

    def stop(self) -> None:
        """Stops the broker. May be called repeatedly."""
        self._server.stop()
        self._is_stopped = True

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self.stop()


def start_server(arguments: Sequence[str], variables: Mapping[str, str]) -> Server:
    if not _uses_other_kafka():
        return Process(arguments, variables)
    return OtherKafka(arguments, variables)


def describe_condition(control: Control, parameters: Mapping[str, object]) -> str:
    """Returns what a wait is for, and what is there now."""
    arguments = ", ".join(f"{name}={value!r}" for name, value in parameters.items())
    # A new wait knows nothing of the requests that the first one has seen.
    if "request" in parameters:
        return arguments

    try:
        control.get("wait", **parameters, timeout_ms=0)
    except BlumfeldError as error:
        return f"{error._fields.get('awaited', arguments)}; {error._fields.get('actualState', error)}"
    return f"{arguments}; the condition is met by now"


def wait_until[T](
    condition: Callable[[], T], timeout: Duration, awaited: str = "a function to return a true value"
) -> T:
    end = time.monotonic() + milliseconds(timeout) / 1000
    result: T | None = None
    failure: Exception | None = None

    def format_state() -> str:
        return "the condition last " + (f"returned {result!r}" if failure is None else f"raised {failure!r}")

    with unfinished_waits.track(lambda: f"{awaited}; {format_state()}") as cancellation:
        while True:
            try:
                if result := condition():
                    return result
                failure = None
            except Exception as error:  # The condition may compare what is not there yet.
                if getattr(error, "code", None) == NEEDS_BLUMFELD:
                    raise
                failure = error

            has_timed_out = time.monotonic() >= end
            if not has_timed_out:
                time.sleep(POLL_SECONDS)
            if has_timed_out or cancellation.is_cancelled:
                raise WaitTimeoutError(f"waited {milliseconds(timeout)} ms; {format_state()}") from failure


def wait_for_hits(fault: Fault, count: int, timeout: Duration) -> Hit:
    try:
        wait_until(lambda: len(fault.hits) >= count, timeout, f"hit {count} of {fault}")
    except WaitTimeoutError:
        state = f"{fault} has affected {len(fault.hits)} requests, not {count}"
        raise WaitTimeoutError(f"waited {milliseconds(timeout)} ms: {state}") from None
    return fault.hits[-1]


class _Fork:
    """A copy, which runs in the process of its original or next to it."""

    def __init__(self, original: Server, control: Control, answer: Mapping[str, str]) -> None:
        self._original = original
        self._control = control
        self._id = answer["id"]
        self.addresses = Addresses(
            bootstrap_servers=answer["bootstrapServers"],
            data_dir=original.addresses.data_dir,
            ca_file=Path(answer.get("caFile", "")),
            control_url=answer["controlUrl"],
            control_token=original.addresses.control_token,
            schema_registry_url=answer["schemaRegistryUrl"],
            is_cluster=original.addresses.is_cluster,
        )

    @property
    def has_crashed(self) -> bool:
        return self._original.has_crashed

    @property
    def log(self) -> str:
        return self._original.log

    def stop(self) -> None:
        try:
            self._control.call("DELETE", f"forks/{self._id}")
        except BlumfeldError as error:
            # The copy has ended with its original.
            if error.code != "unavailable":
                raise
