package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.RepetitionInfo;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

class ClearBeforeEachTest {
    @RegisterExtension
    static Blumfeld kafka =
            Blumfeld.broker().topic("orders", 1).clearBeforeEach(true).build();

    private static void writesTheOnlyOrder(Blumfeld broker, RepetitionInfo test) {
        broker.produce("orders", null, "one");
        List<Message> orders = broker.messages("orders");
        assertEquals(1, orders.size());
        assertEquals(test.getCurrentRepetition() - 1, orders.get(0).offset());
    }

    @RepeatedTest(3)
    void offsetsGoOn(RepetitionInfo test) {
        writesTheOnlyOrder(kafka, test);
    }

    @Configuration
    static class Application {}

    @Nested
    @EmbeddedBlumfeld(topics = "orders", clearBeforeEach = true)
    @SpringJUnitConfig(Application.class)
    class WithSpring {
        @Autowired
        Blumfeld embedded;

        @RepeatedTest(3)
        void offsetsGoOn(RepetitionInfo test) {
            writesTheOnlyOrder(embedded, test);
        }
    }
}
