import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import io.blumfeld.Blumfeld;
import io.blumfeld.EmbeddedBlumfeld;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.platform.testkit.engine.EngineTestKit;

/** Fixture CLASS COMMAND... runs the command as the test of one of the classes below. */
public class Fixture {
    private static List<String> command;

    @EmbeddedBlumfeld(topics = "orders", brokerProperties = "listeners=PLAINTEXT://localhost:9092")
    static class Broker extends Fixture {}

    @EmbeddedBlumfeld(topics = "orders", count = 2, ports = {9092, 9093})
    static class Cluster extends Fixture {}

    @Test
    void runsTheCommand(Blumfeld kafka) throws Exception {
        assertEquals("127.0.0.1:9092", kafka.bootstrapServers().split(",")[0]);
        assertEquals(0, new ProcessBuilder(command).inheritIO().start().waitFor());
    }

    public static void main(String[] args) {
        command = List.of(args).subList(1, args.length);
        var results = EngineTestKit.engine("junit-jupiter").selectors(selectClass("Fixture$" + args[0])).execute();
        results.allEvents().failed().debug();
        System.exit(results.testEvents().succeeded().count() == 1 ? 0 : 1);
    }
}
