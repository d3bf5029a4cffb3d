package io.blumfeld;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.testcontainers.junit.jupiter.Container;
import org.testcontainers.junit.jupiter.Testcontainers;

/** What the shared rules mean for the other set-ups, timeouts and fixtures that Java has. */
// On the class, @OnlyWithBlumfeld would count as an extension, and so as a set-up, of the nested classes.
class FixtureLifecycleTest {
    /** Returns what the class has printed. */
    private static String runClass(Class<?> testClass, int passedCount, int failedCount) {
        SummaryGeneratingListener listener = new SummaryGeneratingListener();
        PrintStream originalStream = System.err;
        ByteArrayOutputStream output = new ByteArrayOutputStream();

        System.setErr(new PrintStream(output, true));
        try {
            LauncherFactory.create()
                    .execute(
                            LauncherDiscoveryRequestBuilder.request()
                                    .selectors(selectClass(testClass))
                                    .build(),
                            listener);
        } finally {
            System.setErr(originalStream);
        }

        assertEquals(passedCount, listener.getSummary().getTestsSucceededCount(), output::toString);
        assertEquals(failedCount, listener.getSummary().getTotalFailureCount(), output::toString);
        return output.toString();
    }

    private static void failSetUp(Blumfeld kafka) {
        kafka.faults().on("Produce").topic("of-the-set-up").disconnect().once();
        throw new IllegalStateException("fails on purpose");
    }

    abstract static class WithTest {
        @Test
        void neverRuns() {}
    }

    static class FailingConstructor extends WithTest {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().build();

        FailingConstructor() {
            failSetUp(kafka);
        }
    }

    @Testcontainers
    static class FailingWithContainer extends WithTest {
        @Container
        static BlumfeldContainer kafka = new BlumfeldContainer();

        @BeforeAll
        static void setUp() {
            failSetUp(kafka);
        }
    }

    @EmbeddedBlumfeld
    static class FailingWithAnnotation extends WithTest {
        @BeforeAll
        static void setUp(@Autowired Blumfeld kafka) {
            failSetUp(kafka);
        }
    }

    @DirtiesContext
    @SpringJUnitConfig(Object.class)
    static class FailingWithSpring extends FailingWithAnnotation {}

    @EmbeddedBlumfeld
    @SpringJUnitConfig(FailingContext.Application.class)
    static class FailingContext extends WithTest {
        static class Application {
            Application(Blumfeld kafka) {
                failSetUp(kafka);
            }
        }
    }

    @ParameterizedTest
    @OnlyWithBlumfeld
    @ValueSource(
            classes = {
                FailingConstructor.class,
                FailingWithContainer.class,
                FailingWithAnnotation.class,
                FailingWithSpring.class,
                FailingContext.class
            })
    void aFailedSetUpGetsOneReport(Class<?> testClass) {
        String output = runClass(testClass, 0, 1);
        assertEquals(
                1,
                output.lines()
                        .filter(line -> line.contains("(topic of-the-set-up)"))
                        .count(),
                output);
    }

    static class WithAddressInField {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().build();

        final String address = kafka.bootstrapServers();

        @RepeatedTest(2)
        void listsOnlyItsOwnSnapshot() {
            kafka.snapshot("saved");
            assertEquals(1, kafka.snapshots().size());
        }
    }

    @Test
    @OnlyWithBlumfeld
    void anInitializerAddsNoSnapshotToTheList() {
        runClass(WithAddressInField.class, 2, 0);
    }

    static class WithInitializer {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().build();

        static {
            kafka.createTopic("prices", 6);
        }

        @RepeatedTest(2)
        void findsTheTopic() {
            assertEquals(6, kafka.partitions("prices").size());
            kafka.deleteTopic("prices");
        }
    }

    static class WithOnlyNestedTests {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().build();

        @BeforeAll
        static void setUp() {
            kafka.createTopic("prices", 6);
        }

        @Nested
        class Inner {
            @RepeatedTest(2)
            void findsTheTopic() {
                assertEquals(6, kafka.partitions("prices").size());
                kafka.deleteTopic("prices");
            }
        }
    }

    @EmbeddedBlumfeld(resetBeforeEach = true)
    static class WithFaultOfSetUp {
        @BeforeAll
        static void setUp(Blumfeld kafka) {
            kafka.faults().on("Fetch").silence().everyTime();
        }

        @RepeatedTest(2)
        void findsNothingOfTheOtherTest(Blumfeld kafka) {
            assertEquals(1, kafka.faults().list().size());
            assertTrue(kafka.time().now().isBefore(Instant.now().plusSeconds(60)));

            kafka.faults().on("Produce").silence().everyTime();
            kafka.time().advance(Duration.ofHours(1));
        }
    }

    @ParameterizedTest
    @OnlyWithBlumfeld
    @ValueSource(classes = {WithInitializer.class, WithOnlyNestedTests.class, WithFaultOfSetUp.class})
    void whatTheSetUpPreparesStays(Class<?> testClass) {
        runClass(testClass, 2, 0);
    }

    static class TimingOut {
        @RegisterExtension
        static Blumfeld kafka = Blumfeld.broker().topic("orders").build();

        @Test
        @Timeout(1)
        void waits() {
            kafka.waitFor(Condition.messages("orders", 2), Duration.ofSeconds(20));
        }
    }

    @Test
    @OnlyWithBlumfeld
    void aTimeoutEndsTheWait() {
        String output = runClass(TimingOut.class, 0, 1);
        assertEquals(
                1,
                output.lines()
                        .filter(line -> line.contains("while it waited for 2 messages in orders; "))
                        .count(),
                output);
    }

    @EmbeddedBlumfeld
    static class LeavingAWait {
        static volatile boolean isMet;
        static CompletableFuture<Boolean> wasWaitMet;

        @Test
        void passes(Blumfeld kafka) {
            isMet = false;
            CompletableFuture<Void> firstCheck = new CompletableFuture<>();
            wasWaitMet = CompletableFuture.supplyAsync(() -> kafka.waitFor(() -> !firstCheck.complete(null) && isMet))
                    .exceptionally(error -> false);
            firstCheck.join();
        }

        @AfterAll
        static void meetCondition() {
            isMet = true;
        }
    }

    @Test
    @OnlyWithBlumfeld
    void theWaitOfAPassedTestEndsOnlyWithTheProperty() {
        assertTrue(runClass(LeavingAWait.class, 1, 0).contains("a waitFor outlives passes"));
        assertTrue(LeavingAWait.wasWaitMet.join());

        System.setProperty("blumfeld.endWaits", "true");
        try {
            assertFalse(runClass(LeavingAWait.class, 1, 0).contains("outlives"));
            assertFalse(LeavingAWait.wasWaitMet.join());
        } finally {
            System.clearProperty("blumfeld.endWaits");
        }
    }

    @Test
    @OnlyWithBlumfeld
    void aTopicKeepsTheConfigsOfTheProfile(@TempDir Path directory) throws Exception {
        Path profile = directory.resolve("production.json");
        Files.writeString(
                profile, "{\"topics\":{\"prices\":{\"partitions\":6,\"configs\":{\"cleanup.policy\":\"compact\"}}}}");

        try (Blumfeld kafka =
                Blumfeld.broker().like(profile.toString()).topic("prices", 1).start()) {
            kafka.reset();
            assertEquals(1, kafka.partitions("prices").size());
            assertEquals("compact", kafka.control().get("topics/prices").get("cleanupPolicy"));
        }
    }
}
