package io.blumfeld;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.launcher.TestIdentifier;

/** Ends the waits that a test or a class has left behind, whichever fixture it uses. */
final class WaitEnder {
    private static final String END_WAITS_PROPERTY = "blumfeld.endWaits";

    /** Has the running tests and their containers, by their unique ids. */
    private final Map<String, Long> precedingWaitIdByTestId = new HashMap<>();

    synchronized void onStarted(TestIdentifier test) {
        precedingWaitIdByTestId.put(test.getUniqueId(), Wait.getLatestId());
    }

    synchronized void onFinished(TestIdentifier test, TestExecutionResult result) {
        Long precedingWaitId = precedingWaitIdByTestId.remove(test.getUniqueId());
        // While tests run in parallel, a wait may belong to any of them.
        boolean isOnlyTest = precedingWaitIdByTestId.keySet().stream().allMatch(test.getUniqueId()::startsWith);
        if (precedingWaitId == null || !isOnlyTest) return;

        List<Wait> waits = Wait.listBackgroundWaitsAfter(precedingWaitId);
        if (result.getStatus() == TestExecutionResult.Status.FAILED || Boolean.getBoolean(END_WAITS_PROPERTY)) {
            waits.forEach(Wait::close);
        } else if (test.isTest() && !waits.isEmpty() && System.getProperty(END_WAITS_PROPERTY) == null) {
            System.err.println("Blumfeld: a waitFor outlives " + test.getDisplayName()
                    + ", and may get the records of the next test; set the system property " + END_WAITS_PROPERTY
                    + " to true to end it, or to false to confirm this");
        }
    }
}
