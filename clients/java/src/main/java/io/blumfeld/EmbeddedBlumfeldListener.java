package io.blumfeld;

import java.time.Instant;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Resets or clears the broker of an {@link EmbeddedBlumfeld} before each test if the user wants it, and reports on failed tests. */
final class EmbeddedBlumfeldListener implements TestExecutionListener {
    private static final String START = "blumfeld.start";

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
        if (hasBroker(test) && test.hasApplicationContext()) brokerOf(test).restoreSystemProperties();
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
