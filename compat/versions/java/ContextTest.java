package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import io.blumfeld.EmbeddedBlumfeld;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.kafka.core.KafkaTemplate;

@SpringBootTest
@EmbeddedBlumfeld(topics = "orders", clearBeforeEach = true)
class ContextTest {
    @Autowired Shop shop;
    @Autowired KafkaTemplate<String, String> template;
    @Autowired Blumfeld kafka;

    @RepeatedTest(2)
    void receivesAnOrder() throws Exception {
        template.send("orders", "one").get();
        assertEquals("one", shop.orders.poll(60, TimeUnit.SECONDS));
        assertEquals(1, kafka.messages("orders").size());
    }

    @Test
    void setsTheSystemProperty() {
        assertEquals(kafka.bootstrapServers(), System.getProperty("spring.embedded.kafka.brokers"));
    }
}
