package io.blumfeld;

import java.time.Instant;
import org.springframework.test.context.TestContext;
import org.springframework.test.context.TestExecutionListener;

/** Resets or clears the broker of an {@link EmbeddedBlumfeld} before each test if the user wants it, and reports on failed tests. */
final class EmbeddedBlumfeldListener implements TestExecutionListener {
    private static final String SNAPSHOT = "before-each";
    private static final String START = "blumfeld.start";

    @Override
    public void beforeTestMethod(TestContext test) {
        EmbeddedBlumfeld options = EmbeddedBlumfeldCustomizer.optionsOf(test.getTestClass());
        if (options == null) return;
        Blumfeld kafka = test.getApplicationContext().getBean(Blumfeld.class);
        test.setAttribute(START, Instant.now());
        if (options.clearBeforeEach()) kafka.clear();
        if (options.clearBeforeEach() || !options.resetBeforeEach()) return;
        if (kafka.snapshots().stream().anyMatch(one -> one.name().equals(SNAPSHOT))) kafka.restore(SNAPSHOT);
        else kafka.snapshot(SNAPSHOT);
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
        FailureReport.print(
                test.getApplicationContext().getBean(Blumfeld.class),
                test.getTestMethod().getName(),
                start);
    }
}
