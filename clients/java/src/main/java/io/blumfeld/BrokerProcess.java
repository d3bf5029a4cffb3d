package io.blumfeld;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Runs the {@code blumfeld} command. It stops when its standard input ends, and so never outlives this process. */
final class BrokerProcess implements Server {
    private static final int START_SECONDS = 60;
    private static final int STOP_SECONDS = 10;
    private static final int LOG_LINES = 1000;
    /** Before the reason why the command cannot start the broker. */
    private static final String REASON = "blumfeld: ";
    /** Finds the warnings about settings, profiles and ports. Users have to see these even if all tests pass. */
    private static final Pattern SHOWN_WARNING =
            Pattern.compile(" warn (.* (no|without) effect| *profile |.* is in use by another process on ::1)");

    private static final String[] CLIENT_CLASSES = {
        "org.apache.kafka.common.protocol.ApiKeys", "org.apache.kafka.clients.producer.ProducerConfig",
    };

    private final CompletableFuture<Process> process = new CompletableFuture<>();
    private final CompletableFuture<Addresses> ready = new CompletableFuture<>();
    /** The latest lines that the broker has printed to its standard error, with the time of each. */
    private final Deque<Map.Entry<Instant, String>> log = new ArrayDeque<>();

    /** Returns at once. The first start on a machine unpacks the executable. */
    BrokerProcess(List<String> arguments, Map<String, String> variables) {
        background("blumfeld", () -> run(arguments, variables));
    }

    static Thread background(String name, Runnable work) {
        Thread thread = new Thread(work, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    private void run(List<String> arguments, Map<String, String> variables) {
        try {
            Process started = started(arguments, variables);
            process.complete(started);
            CompletableFuture.delayedExecutor(START_SECONDS, TimeUnit.SECONDS).execute(() -> {
                String late = "it was not ready after " + START_SECONDS + " seconds";
                if (ready.completeExceptionally(failure(late, null))) started.destroyForcibly();
            });
            Thread reader = background("blumfeld log", () -> readLog(started.getErrorStream()));
            BufferedReader out = reader(started.getInputStream());
            for (String line = out.readLine(); line != null; line = out.readLine())
                if (Addresses.areIn(line)) ready.complete(Addresses.of(line));
            if (ready.isDone()) return;
            reader.join();
            String reason = lastWords();
            throw failure(reason.isEmpty() ? "it exited with code " + started.waitFor() : reason, null);
        } catch (Throwable e) {
            process.completeExceptionally(e);
            ready.completeExceptionally(e);
        }
    }

    private static BlumfeldException failure(String reason, @Nullable Throwable cause) {
        return new BlumfeldException("the broker cannot start: " + reason, "unavailable", cause);
    }

    /** Returns the reason that the command gives, or everything that another program in its place has printed. */
    private String lastWords() {
        List<String> lines = logSince(Instant.MIN);
        return lines.stream()
                .filter(one -> one.startsWith(REASON))
                .reduce((one, later) -> later)
                .map(one -> one.substring(REASON.length()))
                .orElse(String.join("\n", lines));
    }

    static Process started(List<String> arguments, Map<String, String> variables) throws IOException {
        List<String> command = new ArrayList<>(Executable.command());
        command.addAll(arguments);
        command.add("--stop-at-eof");
        ProcessBuilder builder = new ProcessBuilder(command);
        // The broker would read these variables as its settings.
        builder.environment()
                .keySet()
                .removeIf(name -> name.startsWith("KAFKA_")
                        || name.equals("CLUSTER_ID")
                        || name.equals("BLUMFELD_CONTROL_TOKEN")
                        || name.startsWith("BLUMFELD_SCHEMA_REGISTRY"));
        builder.environment().putAll(variables);
        try {
            return builder.start();
        } catch (IOException e) {
            throw failure(e.getMessage() + "; " + Executable.remedy(), e);
        }
    }

    private void readLog(InputStream stream) {
        try (BufferedReader in = reader(stream)) {
            for (String line = in.readLine(); line != null; line = in.readLine()) {
                if (SHOWN_WARNING.matcher(line).find()) System.err.println("Blumfeld: " + line);
                synchronized (log) {
                    if (log.size() == LOG_LINES) log.removeFirst();
                    log.addLast(Map.entry(Instant.now(), line));
                }
            }
        } catch (IOException e) {
            // The process has ended.
        }
    }

    @Override
    public List<String> logSince(Instant start) {
        synchronized (log) {
            return log.stream()
                    .filter(one -> !one.getKey().isBefore(start))
                    .map(Map.Entry::getValue)
                    .collect(Collectors.toUnmodifiableList());
        }
    }

    static BufferedReader reader(InputStream stream) {
        return new BufferedReader(new InputStreamReader(stream, StandardCharsets.UTF_8));
    }

    /**
     * Uses the time until the broker is ready. Kafka's clients spend most of the time before their first request on these
     * classes. The thread that will need them initializes them, because two threads could block each other forever. Another
     * thread could load them without initializing them, but on two cores this saves no time.
     */
    private void prepareClients() {
        for (String name : CLIENT_CLASSES) {
            if (ready.isDone()) return;
            try {
                Class.forName(name, true, Thread.currentThread().getContextClassLoader());
            } catch (ClassNotFoundException | LinkageError e) {
                return;
            }
        }
    }

    @Override
    public Addresses addresses() {
        prepareClients();
        try {
            return ready.join();
        } catch (CompletionException e) {
            // A new exception has the stack of the caller, not of the thread that has started the broker.
            Throwable thrown = e.getCause();
            if (!(thrown instanceof BlumfeldException)) throw failure(thrown.toString(), thrown);
            throw new BlumfeldException(thrown.getMessage(), ((BlumfeldException) thrown).code(), thrown.getCause());
        }
    }

    @Override
    public void stop() {
        Process running;
        try {
            running = process.join();
        } catch (CompletionException e) {
            // There is no process to stop. Whoever needs the broker gets the reason from addresses().
            return;
        }
        try {
            running.getOutputStream().close();
            if (running.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) return;
        } catch (IOException e) {
            // The process has already ended.
        } catch (InterruptedException e) {
            // The broker continues to stop, and deletes its data.
            Thread.currentThread().interrupt();
            return;
        }
        running.destroyForcibly();
    }
}
