package io.blumfeld;

import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.springframework.core.Ordered;
import org.springframework.test.annotation.DirtiesContext.HierarchyMode;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Resets or clears the broker of an {@link EmbeddedBlumfeld} before each test if the user wants it, and reports on failed tests. */
final class EmbeddedBlumfeldListener implements TestExecutionListener {
    private static final String START = "blumfeld.start";
    /** Spring does not tell its listeners that a {@code @BeforeAll} method has failed. */
    static final Set<Class<?>> CLASSES_WITH_FAILED_SET_UP = ConcurrentHashMap.newKeySet();

    /** Loads the context before Spring's own listeners do, which would fail a test that has to be skipped on another Kafka. */
    static final class First implements TestExecutionListener, Ordered {
        /** Spring does not try again to load a context that has failed. */
        private static final Map<EmbeddedBlumfeld, RuntimeException> SKIPPED = new ConcurrentHashMap<>();

        @Override
        public int getOrder() {
            return HIGHEST_PRECEDENCE;
        }

        @Override
        public void prepareTestInstance(TestContext test) {
            EmbeddedBlumfeld options =
                    OtherKafka.IS_SELECTED ? EmbeddedBlumfeldCustomizer.optionsOf(test.getTestClass()) : null;
            if (options == null) return;
            try {
                brokerOf(test).kafka.bootstrapServers();
            } catch (RuntimeException e) {
                RuntimeException skip = Skipping.causeOf(e);
                if (skip != null) SKIPPED.put(options, skip);
                throw SKIPPED.getOrDefault(options, e);
            }
        }
    }

    private static boolean hasBroker(TestContext test) {
        return EmbeddedBlumfeldCustomizer.optionsOf(test.getTestClass()) != null;
    }

    /** Spring may have cached the context since an earlier class, at whose end the system properties were restored. */
    @Override
    public void prepareTestInstance(TestContext test) {
        if (hasBroker(test)) brokerOf(test).setSystemProperties();
    }

    @Override
    public void beforeTestMethod(TestContext test) {
        if (!hasBroker(test)) return;
        EmbeddedBlumfeldBroker broker = brokerOf(test);
        test.setAttribute(START, Instant.now());
        broker.beforeEach();
    }

    @Override
    public void afterTestClass(TestContext test) {
        boolean hasSetUpFailed = CLASSES_WITH_FAILED_SET_UP.remove(test.getTestClass());
        if (!hasBroker(test) || !test.hasApplicationContext()) return;

        if (hasSetUpFailed)
            FailureReport.print(brokerOf(test).kafka, test.getTestClass().getSimpleName(), Instant.EPOCH);
        brokerOf(test).restoreSystemProperties();
        // A cached context would keep the turn, and its listeners would read the records of the next class.
        if (OtherKafka.IS_SELECTED) test.markApplicationContextDirty(HierarchyMode.EXHAUSTIVE);
    }

    private static EmbeddedBlumfeldBroker brokerOf(TestContext test) {
        return test.getApplicationContext().getBean(EmbeddedBlumfeldBroker.class);
    }

    /** Runs before the {@code @AfterEach} methods, which may stop the consumers that the report explains. */
    @Override
    public void afterTestExecution(TestContext test) {
        reportFailure(test);
    }

    /** Also reports failures of {@code @BeforeEach} methods, after which the test does not run. */
    @Override
    public void afterTestMethod(TestContext test) {
        reportFailure(test);
    }

    private static void reportFailure(TestContext test) {
        if (!FailureReport.isWanted(test.getTestException())) return;
        Instant start = (Instant) test.removeAttribute(START);
        if (start == null) return;
        FailureReport.print(brokerOf(test).kafka, test.getTestMethod().getName(), start);
    }
}
