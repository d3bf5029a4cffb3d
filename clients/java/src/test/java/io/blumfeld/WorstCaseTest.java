package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

@OnlyWithBlumfeld
class WorstCaseTest {
    @EmbeddedBlumfeld(worstCase = true)
    static class Usual {}

    @EmbeddedBlumfeld(worstCaseScale = 0.5)
    static class Shorter {}

    @EmbeddedBlumfeld(worstCaseScale = 2, worstCaseDelays = "rebalance")
    static class Selected {}

    @Test
    void isAnAttributeOfTheAnnotation() throws Exception {
        assertEquals("3000", rebalanceDelayOf(embedded(Usual.class)));
        assertEquals("1500", rebalanceDelayOf(embedded(Shorter.class)));
        assertEquals("6000", rebalanceDelayOf(embedded(Selected.class)));
    }

    @Test
    void theBuilderOverridesTheVariable() throws Exception {
        assertEquals("6000", rebalanceDelayOf(withVariable(Blumfeld.broker())));
        assertEquals("0", rebalanceDelayOf(withVariable(Blumfeld.broker().worstCase(0))));
        assertEquals(
                "0",
                rebalanceDelayOf(withVariable(Blumfeld.broker().worstCase(3).worstCase("-rebalance"))));
    }

    private static Blumfeld embedded(Class<?> test) {
        return new EmbeddedBlumfeldBroker(test.getAnnotation(EmbeddedBlumfeld.class), UnaryOperator.identity()).kafka;
    }

    private static Blumfeld withVariable(BlumfeldBuilder options) {
        BlumfeldContainer kafka = new BlumfeldContainer(options).withEnv("BLUMFELD_WORST_CASE", "2");
        kafka.start();
        return kafka;
    }

    /** Also stops the broker. */
    private static String rebalanceDelayOf(Blumfeld kafka) throws Exception {
        ConfigResource broker = new ConfigResource(ConfigResource.Type.BROKER, "1");
        try (kafka;
                Admin admin = Admin.create(kafka.clientSettings())) {
            Config config = admin.describeConfigs(List.of(broker)).all().get().get(broker);
            return config.get("group.initial.rebalance.delay.ms").value();
        }
    }
}
