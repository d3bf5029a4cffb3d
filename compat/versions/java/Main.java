package shop;

import java.io.PrintWriter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;

/** Runs the named classes, and fails unless each of their tests passes. */
public class Main {
    public static void main(String[] classNames) {
        var request = LauncherDiscoveryRequestBuilder.request();
        for (String name : classNames) request.selectors(DiscoverySelectors.selectClass("shop." + name));
        var listener = new SummaryGeneratingListener();
        LauncherFactory.create().execute(request.build(), listener);

        var summary = listener.getSummary();
        summary.printFailuresTo(new PrintWriter(System.out, true), 2);
        long expectedCount = Math.max(summary.getTestsFoundCount(), classNames.length);
        System.exit(summary.getTotalFailureCount() == 0 && summary.getTestsSucceededCount() == expectedCount ? 0 : 1);
    }
}
