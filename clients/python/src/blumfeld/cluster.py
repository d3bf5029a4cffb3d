"""Several brokers and their controllers, for tests in which brokers fail."""

from collections.abc import Mapping
from pathlib import Path
from typing import Literal

from .broker import Blumfeld
from .control import Control, segment
from .errors import BlumfeldError
from .faults import Faults
from .options import Options, Settings, Topics
from .times import Duration, milliseconds
lazy from .results import PartitionState

__tracebackhide__ = True  # pytest shows the line of the caller instead


class Cluster(Blumfeld):
    """
    Several brokers, which share one process. Everything that `Blumfeld` offers acts on all of them.

        with Cluster(brokers=3, topics={"orders": 6}) as kafka:
            kafka.brokers[0].kill()

    A fault with `once()` affects one request, to any broker. Faults in `brokers[0].faults` affect only this broker.
    """

    def __init__(
        self,
        *,
        brokers: int = 3,
        controllers: int = 1,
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
        With three controllers, the cluster survives the loss of any one node.

        The other options are those of `Blumfeld`. `settings` apply to all nodes.
        """
        self._options = Options(
            topics, settings, users, tls, kafka_defaults, data_dir, requests, like, schemas, worst_case
        )
        counts = ["--brokers", str(brokers), "--controllers", str(controllers)]
        self._launch(["cluster-fixture", *counts, *self._options.flags()])

    @property
    def brokers(self) -> list[ClusterBroker]:
        """The brokers with the ids 1, 2, 3 and so on."""
        servers = self.bootstrap_servers.split(",")
        return [ClusterBroker(broker, server, self._control) for broker, server in enumerate(servers, 1)]

    @property
    def controllers(self) -> list[ClusterController]:
        """The controllers with the ids 100, 101, 102 and so on."""
        states = self._control.get("controllers")["controllers"]
        return [ClusterController(one["nodeId"], one["address"], self._control) for one in states]

    def active_controller(self) -> ClusterController:
        """The leader of the controllers. Waits for an election, and raises BlumfeldError if no majority runs."""
        active = self._control.get("controllers/active")
        return ClusterController(active["nodeId"], active["address"], self._control)

    def create_topic(
        self,
        name: str,
        partitions: int | None = None,
        *,
        replicas: int | None = None,
        configs: Mapping[str, object] | None = None,
    ) -> None:
        """Creates a topic, and waits until all brokers know it."""
        super().create_topic(name, partitions, replicas=replicas, configs=configs)
        self.wait_for(lambda: self._control.get(f"topics/{segment(name)}"))

    def partition(self, topic: str, partition: int) -> PartitionState:
        """The leader, the replicas and the in-sync replicas of a partition."""
        for one in self.partitions(topic):
            if one.partition == partition:
                return one
        raise BlumfeldError(f"there is no partition {topic}-{partition}", "missing")

    def move_leader(self, topic: str, partition: int, broker: int) -> None:
        """Makes the broker with this id the preferred leader of a partition, and waits until it is the leader."""
        path = f"topics/{segment(topic)}/partitions/{partition}/leader"
        self._control.call("PUT", path, body={"broker": broker})
        self.wait_for(lambda: self.partition(topic, partition).leader == broker)

    def move_coordinator(self, broker: int, *, group: str | None = None, transactional_id: str | None = None) -> None:
        """
        Makes the broker with this id the coordinator of a group or a transactional id.

        Clients find the new coordinator by themselves.
        """
        of = {"group": group, "transactional_id": transactional_id}
        self._control.call("PUT", "coordinator", of, {"broker": broker})


class ClusterNode:
    """A broker or a controller of a cluster."""

    def __init__(self, node: int, cluster: Control) -> None:
        self.id = node
        self._cluster = cluster

    def stop(self) -> None:
        """Stops the node cleanly. Other nodes first take over its partitions, or its role as the active controller."""
        self._cluster.call("POST", f"brokers/{self.id}/stop", body={})

    def kill(self) -> None:
        """Ends the node at once, like `kill -9`: without a flush or a controlled shutdown."""
        self._cluster.call("POST", f"brokers/{self.id}/stop", body={"kill": True})

    def restart(self, pause: Duration = 0) -> None:
        """
        Starts the node again, with its data and at the same address. Stops it first if it is running.

        Waits for a controller only if a majority of them runs.
        """
        self._cluster.call("POST", f"brokers/{self.id}/restart", body={"pauseMs": milliseconds(pause)})


class ClusterBroker(ClusterNode):
    """One broker of a cluster."""

    def __init__(self, broker: int, bootstrap_servers: str, cluster: Control) -> None:
        super().__init__(broker, cluster)
        #: `host:port`, which stays the same after a restart.
        self.bootstrap_servers = bootstrap_servers
        #: Faults that affect only this broker.
        self.faults = Faults(cluster.of_broker(broker))

    @property
    def is_running(self) -> bool:
        """Whether the broker serves clients."""
        try:
            self._cluster.of_broker(self.id).get("broker")
        except BlumfeldError as error:
            if error.code == "unavailable":
                return False
            raise
        return True


class ClusterController(ClusterNode):
    """One controller of a cluster."""

    def __init__(self, controller: int, address: str, cluster: Control) -> None:
        super().__init__(controller, cluster)
        #: `host:port`, which stays the same after a restart.
        self.address = address

    @property
    def is_running(self) -> bool:
        """Whether the controller runs, even if it waits for a majority."""
        states = self._cluster.get("controllers")["controllers"]
        return any(one["nodeId"] == self.id and one["isRunning"] for one in states)
