package io.blumfeld;

import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** A running {@code waitFor}. In another thread, it may outlive its test, and would then get the next test's record. */
final class Wait implements AutoCloseable {
    private static final int MAX_REPORTED_WAITS = 5;
    private static final Queue<Wait> RUNNING_WAITS = new ConcurrentLinkedQueue<>();
    private static final AtomicLong LATEST_ID = new AtomicLong();

    private final long id = LATEST_ID.incrementAndGet();
    private final Instant startTime = Instant.now();
    private final Thread thread = Thread.currentThread();
    private final CompletableFuture<Void> completion = new CompletableFuture<>();
    private final Blumfeld kafka;
    private final Supplier<String> describer;

    /** {@code describer} returns what the wait is for, and what is there. */
    Wait(Blumfeld kafka, Supplier<String> describer) {
        this.kafka = kafka;
        this.describer = describer;
        RUNNING_WAITS.add(this);
    }

    static long getLatestId() {
        return LATEST_ID.get();
    }

    /** Returns the waits in the background that have begun since {@link #getLatestId} returned this id. */
    static List<Wait> listBackgroundWaitsAfter(long id) {
        return RUNNING_WAITS.stream()
                .filter(wait -> wait.id > id && !wait.isInRunnerThread())
                .collect(Collectors.toList());
    }

    /** JUnit creates the instance of a parallel test before it announces that test. */
    private boolean isInRunnerThread() {
        for (StackTraceElement frame : thread.getStackTrace())
            if (frame.getClassName().startsWith("org.junit.platform.engine.")) return true;
        return false;
    }

    static List<String> formatReportLines(Blumfeld kafka, Instant testStartTime) {
        Set<Wait> waits = new LinkedHashSet<>(RUNNING_WAITS);
        Wait interruptedWait = kafka.latestInterruptedWait;
        if (interruptedWait != null) waits.add(interruptedWait);

        return waits.stream()
                .filter(wait -> wait.kafka == kafka && !wait.startTime.isBefore(testStartTime))
                .limit(MAX_REPORTED_WAITS)
                .map(wait -> "The test ended while it waited for " + wait.describer.get())
                .collect(Collectors.toList());
    }

    /** Calls the broker in another thread, because {@code HttpURLConnection} ignores the interrupt of a test's timeout. */
    <T> T awaitResponse(Supplier<T> call) {
        CompletableFuture<T> response =
                CompletableFuture.supplyAsync(call, task -> BrokerProcess.background("blumfeld wait", task));
        completion.thenRun(() -> response.cancel(false));

        try {
            return response.get();
        } catch (CancellationException e) {
            throw createEndedError();
        } catch (InterruptedException e) {
            throw recordInterrupt(e);
        } catch (ExecutionException e) {
            // The stack has to show the line of the test.
            Throwable cause = e.getCause().fillInStackTrace();
            if (cause instanceof Error) throw (Error) cause;
            throw (RuntimeException) cause;
        }
    }

    /** Returns the exception for the caller of the wait. */
    BlumfeldException recordInterrupt(InterruptedException cause) {
        kafka.latestInterruptedWait = this;
        Thread.currentThread().interrupt();
        return new BlumfeldException("interrupted while waiting for a condition", cause);
    }

    void throwIfEnded() {
        if (completion.isDone()) throw createEndedError();
    }

    private static BlumfeldException createEndedError() {
        return new BlumfeldException("the test has ended before its waitFor; let the test wait for the result");
    }

    /** Makes the wait fail, unless it has returned. */
    @Override
    public void close() {
        completion.complete(null);
        RUNNING_WAITS.remove(this);
    }
}
