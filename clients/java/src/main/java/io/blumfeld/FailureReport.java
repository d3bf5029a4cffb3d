package io.blumfeld;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/** Prints the broker's report on a failed test, and the end of its log. */
final class FailureReport {
    private static final int MOST_LOG_LINES = 5;
    /** An explanation may take seconds. When all reports together have used this time, they explain no more. */
    private static final AtomicLong EXPLAIN_MS_LEFT = new AtomicLong(20_000);

    /** The exceptions of assumptions in JUnit 5 and 4, by their names, because only one of the libraries may be present. */
    private static final Set<String> ABORTED =
            Set.of("org.opentest4j.TestAbortedException", "org.junit.AssumptionViolatedException");

    private FailureReport() {}

    /** Returns whether a test that has thrown this exception has failed, and was not aborted by an assumption. */
    static boolean isWanted(@Nullable Throwable thrown) {
        return thrown != null && !ABORTED.contains(thrown.getClass().getName());
    }

    /** If a broker cannot start, its own exception says why. */
    private static boolean hasStarted(Blumfeld kafka) {
        try {
            kafka.bootstrapServers();
            return true;
        } catch (RuntimeException e) {
            return false;
        }
    }

    /** {@code start} is the time at which the test began. */
    static void print(Blumfeld kafka, String test, Instant start) {
        if (!hasStarted(kafka)) return;

        List<String> lines = new ArrayList<>();
        long fromNanos = System.nanoTime();
        try {
            lines.addAll(Wait.formatReportLines(kafka, start));
            long explainMs = Math.max(0, EXPLAIN_MS_LEFT.get());
            Map<String, Object> report =
                    kafka.control().get("report", "sinceMs", start.toEpochMilli(), "explainMs", explainMs);
            String.valueOf(report.get("text")).lines().forEach(lines::add);
            List<String> log = kafka.server().logSince(start);
            if (!log.isEmpty()) lines.add("The broker's log:");
            for (String one : log.subList(Math.max(0, log.size() - MOST_LOG_LINES), log.size())) lines.add("  " + one);
        } catch (RuntimeException e) {
            lines.add("Cannot find out why the test failed: " + e.getMessage());
        }
        EXPLAIN_MS_LEFT.addAndGet(-TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - fromNanos));
        if (lines.isEmpty()) return;
        lines.add(0, "Blumfeld, " + test);
        System.err.println(String.join(System.lineSeparator(), lines));
    }
}
