package io.blumfeld;

import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.AfterTestExecutionCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;

/** A broker that starts and stops with the tests of a JUnit class, or with each test. */
final class JUnitBlumfeld extends Blumfeld
        implements BeforeAllCallback,
                BeforeEachCallback,
                AfterTestExecutionCallback,
                AfterEachCallback,
                AfterAllCallback {
    private static final Namespace NAMESPACE = Namespace.create(JUnitBlumfeld.class);
    /** These extensions start an application, whose consumers continue to run between tests. */
    private static final Set<String> APPLICATIONS =
            Set.of("SpringExtension", "QuarkusTestExtension", "MicronautJunit5Extension");

    /** Null while no test uses the broker. */
    private @Nullable BrokerProcess process;
    /** Whether a test may have changed the data since the last reset. */
    private boolean isUsed;
    /** The running test classes: the outermost class first, then nested ones. */
    private final Deque<TestClass> classes = new ArrayDeque<>();

    private int runningClasses;
    /** Whether classes that run in parallel use this broker, in a field of their base class. */
    private boolean isShared;

    /** Test classes return to their data before each test. */
    private static final class TestClass {
        /** Null: the broker is reset. */
        @Nullable
        String snapshot;

        boolean hasStarted;
    }

    /** Its result type lets the JVM load the caller without JUnit. */
    static Blumfeld of(BlumfeldBuilder options) {
        return new JUnitBlumfeld(options);
    }

    private JUnitBlumfeld(BlumfeldBuilder options) {
        super(options, null);
        // While JUnit prepares the test class, the broker already starts.
        acquire();
    }

    private void acquire() {
        if (process != null) return;
        process = options.launch();
        isUsed = false;
    }

    @Override
    synchronized Server server() {
        if (process == null)
            throw new BlumfeldException(
                    "the broker runs only during tests; is its field annotated with @RegisterExtension?");
        return process;
    }

    @Override
    public synchronized void beforeAll(ExtensionContext context) {
        boolean isNested = isNested(context);
        if (!isNested && runningClasses++ > 0) isShared = true;
        acquire();
        if (isNested) returnToData();
        TestClass next = new TestClass();
        if (isNested) next.snapshot = classes.getLast().snapshot;
        classes.addLast(next);
    }

    @Override
    public synchronized void beforeEach(ExtensionContext context) {
        acquire();
        context.getStore(NAMESPACE).put(this, Instant.now());
        Set<String> extensions = extensionsOf(context.getRequiredTestClass());
        boolean isReset = options.resetBeforeEach == null
                ? Collections.disjoint(extensions, APPLICATIONS)
                : options.resetBeforeEach;
        if (classes.isEmpty() || isShared || isParallel(context)) return;
        if (options.clearBeforeEach) clear();
        if (options.clearBeforeEach || !isReset) return;
        TestClass current = classes.getLast();
        if (current.hasStarted) {
            returnToData();
        } else if (!extensions.isEmpty() || hasBeforeAll(context.getRequiredTestClass())) {
            current.snapshot = "before-each-" + classes.size();
            snapshot(current.snapshot);
        }
        current.hasStarted = true;
        isUsed = true;
    }

    private void returnToData() {
        if (!isUsed || isShared) return;
        String snapshot = classes.getLast().snapshot;
        if (snapshot == null) reset();
        else restore(snapshot);
        isUsed = false;
    }

    private static boolean isNested(ExtensionContext context) {
        return context.getParent().flatMap(ExtensionContext::getTestClass).isPresent();
    }

    private static Set<String> extensionsOf(Class<?> testClass) {
        Set<String> names = new HashSet<>();
        for (Class<?> one = testClass; one != null; one = one.getEnclosingClass())
            for (ExtendWith each : AnnotationSupport.findRepeatableAnnotations(one, ExtendWith.class))
                for (Class<?> extension : each.value()) names.add(extension.getSimpleName());
        return names;
    }

    private static boolean hasBeforeAll(Class<?> testClass) {
        return !AnnotationSupport.findAnnotatedMethods(testClass, BeforeAll.class, HierarchyTraversalMode.TOP_DOWN)
                .isEmpty();
    }

    /** JUnit before 5.8 has no {@code getExecutionMode}, and can be used without parallel tests. */
    private static boolean isParallel(ExtensionContext context) {
        String isEnabled = context.getConfigurationParameter("junit.jupiter.execution.parallel.enabled")
                .orElse("false");
        return Boolean.parseBoolean(isEnabled) && context.getExecutionMode() == ExecutionMode.CONCURRENT;
    }

    /** Runs before the {@code @AfterEach} methods, which may stop the consumers that the report explains. */
    @Override
    public void afterTestExecution(ExtensionContext context) {
        reportFailure(context);
    }

    private void reportFailure(ExtensionContext context) {
        if (!FailureReport.isWanted(context.getExecutionException().orElse(null))) return;
        Instant start = context.getStore(NAMESPACE).remove(this, Instant.class);
        if (start != null) FailureReport.print(this, context.getDisplayName(), start);
    }

    /** Also reports failures of {@code @BeforeEach} methods, after which the test does not run. */
    @Override
    public void afterEach(ExtensionContext context) {
        reportFailure(context);
        releaseOwn();
    }

    private synchronized void releaseOwn() {
        if (classes.isEmpty()) release();
    }

    @Override
    public synchronized void afterAll(ExtensionContext context) {
        classes.removeLast();
        if (isNested(context) || --runningClasses > 0) return;
        isShared = false;
        release();
    }

    private void release() {
        close();
        process = null;
    }
}
