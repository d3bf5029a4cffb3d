package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.platform.testkit.engine.EngineTestKit;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Runs small classes with the Kafka in BLUMFELD_KAFKA. */
@EnabledIfEnvironmentVariable(named = "BLUMFELD_KAFKA", matches = ".*\\S.*")
class OtherKafkaTest {
    private static void run(int succeeded, int aborted, Class<?>... classes) {
        EngineTestKit.Builder engine = EngineTestKit.engine("junit-jupiter");
        for (Class<?> one : classes) engine.selectors(selectClass(one));
        engine.execute().testEvents().assertStatistics(tests -> tests.succeeded(succeeded)
                .aborted(aborted)
                .failed(0));
    }

    static class WithUser {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().user("alice", "secret").build();

        @Test
        void neverRuns() {}
    }

    @EmbeddedBlumfeld(count = 3)
    @SpringJUnitConfig
    static class WithCluster {
        @Configuration
        static class Application {
            @Value("${spring.kafka.bootstrap-servers}")
            String servers;
        }

        @RepeatedTest(2)
        void neverRuns() {}
    }

    @Test
    void skipsEachTestWhoseOptionsNeedBlumfeld() {
        run(0, 3, WithUser.class, WithCluster.class);
    }

    abstract static class Base {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().build();
    }

    static class Inheriting extends Base {
        @Test
        void expectsAnotherError() {
            assertThrows(BlumfeldException.class, () -> kafka.snapshot("seeded"));
        }
    }

    static class Later {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().topic("orders").build();

        @Test
        void getsItsTurn() {
            assertEquals(List.of(), kafka.messages("orders"));
        }
    }

    @Test
    void anIdleFixtureGivesWay() {
        run(1, 1, Inheriting.class, Later.class);
    }
}
