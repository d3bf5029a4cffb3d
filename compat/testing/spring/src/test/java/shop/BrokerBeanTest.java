package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;

/** Its configuration comes from the page of the library. */
@SpringBootTest
@Import(KafkaConfiguration.class)
class BrokerBeanTest {
    @Autowired Shop shop;
    @Autowired Blumfeld kafka;

    @Test
    void receivesAnOrder() throws Exception {
        kafka.produce("orders", null, "one");
        assertEquals("one", shop.orders.poll(20, TimeUnit.SECONDS));
    }
}
