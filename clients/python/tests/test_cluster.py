import pytest
from confluent_kafka.admin import AdminClient

from blumfeld import BlumfeldError, Cluster


@pytest.mark.blumfeld(topics={"orders": {"partitions": 2, "replicas": 3}})
class TestCluster:
    def test_survives_a_killed_broker(self, blumfeld_cluster: Cluster) -> None:
        kafka = blumfeld_cluster
        assert ",".join(one.bootstrap_servers for one in kafka.brokers) == kafka.bootstrap_servers
        leader = kafka.partition("orders", 0).leader
        killed = kafka.brokers[leader - 1]
        killed.kill()
        assert not killed.is_running
        kafka.wait_for(lambda: kafka.partition("orders", 0).leader not in (-1, leader), timeout=30)
        kafka.produce("orders", "one", partition=0)
        killed.restart()
        assert killed.is_running
        kafka.wait_for(lambda: len(kafka.partition("orders", 0).isr) == 3, timeout=30)
        assert [message.value for message in kafka.messages("orders")] == ["one"]
        # The next test finds all brokers running.
        killed.kill()

    def test_is_empty_again(self, blumfeld_cluster: Cluster) -> None:
        assert [one.is_running for one in blumfeld_cluster.brokers] == [True, True, True]
        assert blumfeld_cluster.messages("orders") == []

    def test_has_faults_of_one_broker(self, blumfeld_cluster: Cluster) -> None:
        second = blumfeld_cluster.brokers[1]
        fault = second.faults.on("Produce").disconnect().once()
        assert len(second.faults.list()) == len(blumfeld_cluster.faults.list()) == 1
        fault.remove()
        assert blumfeld_cluster.faults.list() == []

    def test_has_faults_of_all_brokers(self, blumfeld_cluster: Cluster) -> None:
        fault = blumfeld_cluster.faults.on("Metadata").delay(0).times(2)
        for broker in blumfeld_cluster.brokers * 2:
            AdminClient({"bootstrap.servers": broker.bootstrap_servers}).list_topics(timeout=30)
        assert fault.is_over
        assert len(fault.hits) == 2

    def test_has_no_fault_that_was_removed_while_its_broker_was_down(self, blumfeld_cluster: Cluster) -> None:
        blumfeld_cluster.faults.on("ListGroups").disconnect().once()
        blumfeld_cluster.brokers[1].kill()
        blumfeld_cluster.faults.clear()
        blumfeld_cluster.brokers[1].restart()
        assert blumfeld_cluster.faults.list() == []

    def test_moves_leaders(self, blumfeld_cluster: Cluster) -> None:
        for broker in (1, 2, 3):
            blumfeld_cluster.move_leader("orders", 0, broker)
            assert blumfeld_cluster.partition("orders", 0).leader == broker

    def test_moves_coordinators(self, blumfeld_cluster: Cluster) -> None:
        def wait_for_leader(topic: str, broker: int) -> None:
            partition = ord("a") % len(blumfeld_cluster.partitions(topic))
            blumfeld_cluster.wait_for(lambda: blumfeld_cluster.partition(topic, partition).leader == broker)

        for broker in (1, 2):
            blumfeld_cluster.move_coordinator(broker, group="a")
            wait_for_leader("__consumer_offsets", broker)
            blumfeld_cluster.move_coordinator(broker, transactional_id="a")
            wait_for_leader("__transaction_state", broker)

    def test_names_missing_partitions(self, blumfeld_cluster: Cluster) -> None:
        with pytest.raises(BlumfeldError, match="there is no partition orders-2"):
            blumfeld_cluster.partition("orders", 2)


@pytest.mark.blumfeld(brokers=1, controllers=3)
class TestSeveralControllers:
    def test_survives_the_active_controller(self, blumfeld_cluster: Cluster) -> None:
        kafka = blumfeld_cluster
        assert [one.id for one in kafka.controllers] == [100, 101, 102]
        first = kafka.active_controller()
        first.kill()
        assert not first.is_running
        second = kafka.active_controller()
        assert second.id != first.id
        kafka.create_topic("orders", 2)
        assert len(kafka.partitions("orders")) == 2
        second.stop()
        with pytest.raises(BlumfeldError, match="no majority of the 3 controllers runs"):
            kafka.reset()

    def test_has_all_controllers_again(self, blumfeld_cluster: Cluster) -> None:
        assert [one.is_running for one in blumfeld_cluster.controllers] == [True, True, True]
        with pytest.raises(BlumfeldError, match="orders"):
            blumfeld_cluster.partitions("orders")
