package io.blumfeld;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** Lets JUnit report a test as skipped if it needs Blumfeld, and BLUMFELD_KAFKA selects another Kafka. */
final class Skipping {
    private static final String CODE = "needs-blumfeld";
    /** Later releases of JUnit also understand the exception of JUnit 4, but not the other way round. */
    private static final List<String> ASSUMPTIONS =
            List.of("org.junit.AssumptionViolatedException", "org.opentest4j.TestAbortedException");

    private static final int MOST_CAUSES = 50;

    private Skipping() {}

    /** Returns the exception for an error of the command. A failed assumption has the BlumfeldException as its cause. */
    static RuntimeException errorOf(String message, String code) {
        BlumfeldException error = new BlumfeldException(message, code, null);
        if (!code.equals(CODE)) return error;
        for (String name : ASSUMPTIONS) {
            try {
                return (RuntimeException) Class.forName(name)
                        .getConstructor(String.class, Throwable.class)
                        .newInstance(message, error);
            } catch (ReflectiveOperationException e) {
                // The tests use another framework.
            }
        }
        return error;
    }

    /** Returns the exception that skips the test, if a need for Blumfeld has caused {@code thrown}. */
    static @Nullable RuntimeException causeOf(Throwable thrown) {
        Throwable one = thrown;
        for (int depth = 0; one != null && depth < MOST_CAUSES; depth++, one = one.getCause())
            if (one instanceof BlumfeldException
                    && ((BlumfeldException) one).code().equals(CODE)) return errorOf(one.getMessage(), CODE);
        return null;
    }

    /** For exceptions that others have wrapped, such as {@code assertThrows} or a future. */
    static Throwable unwrapped(Throwable thrown) {
        RuntimeException skip = causeOf(thrown);
        return skip == null ? thrown : skip;
    }
}
