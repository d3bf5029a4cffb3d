package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import io.blumfeld.BlumfeldContainer;
import org.junit.jupiter.api.Test;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

@Testcontainers
class ContainerTest {
    @Container
    static BlumfeldContainer kafka = new BlumfeldContainer(Blumfeld.broker().topic("orders", 3));

    @Test
    void isStarted() {
        assertEquals(true, kafka.isRunning());
        assertEquals(3, kafka.partitions("orders").size());
    }
}
