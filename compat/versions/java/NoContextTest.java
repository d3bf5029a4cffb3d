package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import io.blumfeld.EmbeddedBlumfeld;
import org.junit.jupiter.api.Test;

@EmbeddedBlumfeld(topics = "orders:3")
class NoContextTest {
    @Test
    void getsTheBroker(Blumfeld kafka) {
        assertEquals(3, kafka.partitions("orders").size());
    }
}
