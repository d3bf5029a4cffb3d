package io.blumfeld;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Prints why a test may have failed: what a reset did, the last errors that clients received, and the most likely cause. */
final class FailureReport {
    private static final int MOST = 5;
    /** Clients always get these errors, and handle them. */
    private static final Set<String> NORMAL = Set.of("NONE", "MEMBER_ID_REQUIRED");
    /** An explanation may take seconds. After this time in all reports, only the errors are printed. */
    private static final long EXPLAIN_NANOS = 20_000_000_000L;

    /** The exceptions of assumptions in JUnit 5 and 4, by their names, because only one of the libraries may be present. */
    private static final Set<String> ABORTED =
            Set.of("org.opentest4j.TestAbortedException", "org.junit.AssumptionViolatedException");

    private static long explainedNanos;

    private final Blumfeld kafka;

    private FailureReport(Blumfeld kafka) {
        this.kafka = kafka;
    }

    /** Returns whether a test that has thrown this exception has failed, and was not aborted by an assumption. */
    static boolean isWanted(@Nullable Throwable thrown) {
        return thrown != null && !ABORTED.contains(thrown.getClass().getName());
    }

    /** {@code start} is the time at which the test began. */
    static void print(Blumfeld kafka, String test, Instant start) {
        new FailureReport(kafka).print(test, start);
    }

    private void print(String test, Instant start) {
        List<String> lines = new ArrayList<>();
        try {
            // Read first, so that the broker's answer covers all of them.
            List<Request> requests = kafka.requests();
            Map<String, Object> reset = kafka.control().get("explain/reset");
            String ofReset = new Explanation(reset).text();
            for (Request one : errors(requests, start, reset)) lines.add("  " + lineOf(one));
            if (!lines.isEmpty()) lines.add(0, "The last errors that clients received:");
            if (!ofReset.isEmpty()) lines.add(0, ofReset);
            String cause = firstCause(ofReset);
            if (cause != null) lines.add(cause);
            List<String> log = kafka.server().logSince(start);
            if (!log.isEmpty()) lines.add("The broker's log:");
            for (String one : last(log)) lines.add("  " + one);
        } catch (RuntimeException e) {
            lines.add("Cannot find out why the test failed: " + e.getMessage());
        }
        if (lines.isEmpty()) return;
        lines.add(0, "Blumfeld, " + test);
        System.err.println(String.join(System.lineSeparator(), lines));
    }

    private static List<Request> errors(List<Request> requests, Instant start, Map<String, Object> reset) {
        List<String> recoveries =
                Answer.list(reset, "recoveries", one -> number(one, "nodeId") + " " + number(one, "id"));
        List<Request> errors = new ArrayList<>(requests);
        errors.removeIf(one -> one.error() == null
                || NORMAL.contains(one.error())
                || recoveries.contains(one.nodeId() + " " + one.id())
                || one.time().isBefore(start));
        return last(errors);
    }

    private static <T> List<T> last(List<T> all) {
        return all.subList(Math.max(0, all.size() - MOST), all.size());
    }

    private static String lineOf(Request one) {
        String topics = one.topics().isEmpty() ? "" : " " + String.join(" ", one.topics());
        return one.clientId() + ": " + one.api() + topics + ": " + one.error();
    }

    /** Groups without members come last, because most tests stop their consumers before the end. */
    private @Nullable String firstCause(String ofReset) {
        List<String[]> questions = new ArrayList<>();
        List<String[]> stopped = new ArrayList<>();
        for (Map<String, Object> one : listOf("groups")) {
            String[] question = {"group", (String) one.get("groupId")};
            if (number(one, "members") > 0) questions.add(question);
            else if (number(one, "lag") > 0) stopped.add(question);
        }
        for (Map<String, Object> one : listOf("topics"))
            if (!Boolean.TRUE.equals(one.get("isInternal")))
                questions.add(new String[] {"topic", (String) one.get("name")});
        questions.addAll(stopped);
        for (String[] one : questions) {
            List<Cause> causes = explain(one[0], one[1]);
            // Guesses about a topic fit many topics that work.
            if (causes.isEmpty()
                    || (one[0].equals("topic") && causes.get(0).basis().equals("guess"))) continue;
            if (ofReset.contains(causes.get(0).cause())) return null;
            return lineOf((one[0].equals("group") ? "Group " : "Topic ") + one[1], causes.get(0));
        }
        return null;
    }

    private static String lineOf(String subject, Cause cause) {
        List<String> sentences = new ArrayList<>();
        sentences.add((cause.basis().equals("guess") ? "A guess: " : "") + cause.cause());
        sentences.add(cause.evidence());
        for (String one : cause.possibilities()) sentences.add("Possibly: " + one);
        sentences.add(cause.remedy());
        return subject + ": " + String.join(". ", sentences) + ".";
    }

    private List<Map<String, Object>> listOf(String kind) {
        return Answer.list(kafka.control().get(kind), kind, one -> one);
    }

    private static long number(Map<String, Object> json, String name) {
        Object value = json.get(name);
        return value == null ? 0 : ((Number) value).longValue();
    }

    private List<Cause> explain(String kind, Object name) {
        synchronized (FailureReport.class) {
            if (explainedNanos > EXPLAIN_NANOS) return List.of();
            long from = System.nanoTime();
            List<Cause> causes = new Explanation(kafka.control().get("explain", kind, name)).causes();
            explainedNanos += System.nanoTime() - from;
            return causes;
        }
    }
}
