package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import io.blumfeld.EmbeddedBlumfeld;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.test.EmbeddedKafkaBroker;

@SpringBootTest
@EmbeddedBlumfeld(topics = "orders", partitions = 2)
class BrokerBeanTest {
    @Autowired EmbeddedKafkaBroker broker;
    @Autowired Blumfeld kafka;

    @Test
    void addsATopic() {
        broker.addTopics("payments");
        assertEquals(2, kafka.partitions("payments").size());
    }
}
