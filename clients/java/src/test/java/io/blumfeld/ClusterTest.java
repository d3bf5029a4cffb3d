package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class ClusterTest {
    @Test
    void anotherControllerTakesOver() {
        assertThrows(IllegalStateException.class, () -> Blumfeld.broker().controllers(3));
        try (Blumfeld kafka = Blumfeld.cluster(1).controllers(3).start()) {
            assertEquals(3, kafka.controllers().size());
            ClusterController first = kafka.activeController();
            first.kill();
            assertFalse(first.isRunning());
            ClusterController second = kafka.activeController();
            assertNotEquals(first.id(), second.id());
            second.stop();
            String refusal = assertThrows(BlumfeldException.class, kafka::reset).getMessage();
            assertTrue(refusal.contains("no majority of the 3 controllers runs"), refusal);
            first.restart();
            assertTrue(first.isRunning());
            kafka.createTopic("payments", 2, 1, Map.of());
            assertEquals(2, kafka.partitions("payments").size());
        }
    }

    @Test
    void coordinatorsMove() throws Exception {
        try (Blumfeld kafka =
                        Blumfeld.cluster(3).topic("orders", 1, 3, Map.of()).start();
                Admin admin = Admin.create(kafka.clientSettings());
                KafkaConsumer<String, String> consumer = Clients.consumer(kafka, "billing", "orders")) {
            assertEquals(3, kafka.partition("orders", 0).replicas().size());
            Clients.send(kafka.clientSettings(), "orders", "one");
            assertEquals(List.of("one"), Clients.poll(consumer, 1));
            for (int broker = 1; broker <= 3; broker++) {
                int wanted = broker;
                kafka.moveGroupCoordinator("billing", wanted);
                kafka.waitFor(() -> wanted
                        == admin.describeConsumerGroups(List.of("billing"))
                                .describedGroups()
                                .get("billing")
                                .get()
                                .coordinator()
                                .id());
                consumer.commitSync();
            }
            Map<String, Object> settings = kafka.clientSettings();
            settings.put("transactional.id", "payments");
            try (KafkaProducer<String, String> producer = Clients.producer(settings)) {
                producer.initTransactions();
                for (int broker = 1; broker <= 3; broker++) {
                    int wanted = broker;
                    kafka.moveTransactionCoordinator("payments", wanted);
                    kafka.waitFor(() -> wanted
                            == admin.describeTransactions(List.of("payments"))
                                    .description("payments")
                                    .get()
                                    .coordinatorId());
                    producer.beginTransaction();
                    producer.send(new ProducerRecord<>("orders", "two"));
                    producer.commitTransaction();
                }
            }
            assertEquals(4, kafka.messages("orders").size());
        }
    }

    @Test
    void clientsContinueWhenABrokerDies() throws Exception {
        try (Blumfeld kafka = Blumfeld.cluster(3).topic("orders", 3).start()) {
            List<ClusterBroker> brokers = kafka.brokers();
            assertEquals(3, brokers.size());
            assertEquals(kafka.bootstrapServers().split(",")[1], brokers.get(1).bootstrapServers());
            Fault fault =
                    brokers.get(0).faults().on("Metadata").before().disconnect().once();
            Clients.send(kafka.clientSettings(), "orders", "one");
            brokers.get(1).kill();
            assertFalse(brokers.get(1).isRunning());
            kafka.waitFor(
                    () -> kafka.partitions("orders").stream().allMatch(one -> one.leader() != 2 && one.leader() >= 0));
            Clients.send(kafka.clientSettings(), "orders", "two", "three");
            brokers.get(1).restart();
            assertTrue(brokers.get(1).isRunning());
            kafka.waitFor(() -> kafka.partitions("orders").stream()
                    .allMatch(one -> one.isr().size() == 3));
            assertEquals(3, kafka.messages("orders").size());
            fault.remove();
            kafka.moveLeader("orders", 0, 2);
            assertEquals(2, kafka.partition("orders", 0).leader());
            brokers.get(2).stop();
            assertFalse(brokers.get(2).isRunning());
            brokers.get(2).restart();
            kafka.createTopic("payments", 2, 1, Map.of());
            assertEquals(2, kafka.partitions("payments").size());
            assertEquals(1, kafka.partition("payments", 0).replicas().size());
            try (Blumfeld fork = kafka.fork()) {
                Clients.send(fork.clientSettings(), "orders", "four");
                assertEquals(4, fork.messages("orders").size());
                fork.brokers().get(0).kill();
                assertFalse(fork.brokers().get(0).isRunning());
            }
            assertEquals(3, kafka.messages("orders").size());
        }
    }
}
