package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

/** Its base class comes from the page of the library. Both subclasses use the same cached context. */
class FirstSubclassTest extends IntegrationTest {
    @Autowired Shop shop;

    @Test
    void receivesAnOrder() throws Exception {
        kafka.produce("orders", null, "first");
        assertEquals("first", shop.orders.poll(20, TimeUnit.SECONDS));
    }
}
