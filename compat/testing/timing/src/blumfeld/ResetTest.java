import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Does what a short test does, with and without a reset before it. Both take turns, so that noise affects both. */
class ResetTest {
    private static final int UNTIL_WARM = 20;
    private static final int TIMES = 100;

    @RegisterExtension
    static Blumfeld kafka = Blumfeld.broker().topic("orders", 1).build();

    @Test
    void measuresTestsWithAndWithoutReset() throws Exception {
        long[] nanos = new long[2];
        try (var producer = new KafkaProducer<>(kafka.clientSettings(), new StringSerializer(), new StringSerializer())) {
            for (int i = 0; i < UNTIL_WARM + TIMES; i++) {
                for (int earlier = 0; earlier < 2; earlier++) {
                    long start = System.nanoTime();
                    if (earlier == 0) kafka.reset();
                    producer.send(new ProducerRecord<>("orders", "one")).get();
                    assertEquals(1 + earlier, kafka.messages("orders").size());
                    if (i >= UNTIL_WARM) nanos[earlier] += System.nanoTime() - start;
                }
            }
        }
        Timing.print("100 tests with a reset", nanos[0] / 1_000_000);
        Timing.print("100 tests without a reset", nanos[1] / 1_000_000);
    }
}
