package io.blumfeld;

import java.net.URI;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A broker with the methods of Testcontainers' {@code KafkaContainer}. It runs from {@link #start} to {@link #stop}, and keeps
 * its data between tests. Use {@link BlumfeldContainer} or {@link BlumfeldRule}.
 *
 * @param <T> the class that {@code withEnv} returns
 */
public abstract class StartableBlumfeld<T extends StartableBlumfeld<T>> extends Blumfeld {
    /** These variables name addresses and folders inside a container. The broker must not use them on this machine. */
    private static final Pattern INSIDE_CONTAINER =
            Pattern.compile("KAFKA_(CFG_)?(LISTENERS|ADVERTISED_.*|METADATA_LOG_DIR"
                    + "|INTER_BROKER_LISTENER_NAME|CONTROLLER_QUORUM_(VOTERS|BOOTSTRAP_SERVERS))");

    private final Map<String, String> variables = new LinkedHashMap<>();
    private volatile @Nullable Blumfeld running;

    StartableBlumfeld(BlumfeldBuilder options) {
        super(options.withVariables(Map.of()), null);
    }

    /**
     * Sets a variable of Apache Kafka's images for the next start: {@code withEnv("KAFKA_NUM_PARTITIONS", "3")}. The builder's
     * settings override it. Variables with the container's addresses and folders, such as {@code KAFKA_LISTENERS}, are ignored.
     */
    @SuppressWarnings("unchecked")
    public synchronized T withEnv(String name, String value) {
        if (options.isCluster())
            throw new IllegalStateException(
                    "a cluster does not read variables such as " + name + "; use setting(name, value) of its builder");
        if (!INSIDE_CONTAINER.matcher(name).matches()) variables.put(name, value);
        return (T) this;
    }

    /** Sets several variables for the next start. */
    @SuppressWarnings("unchecked")
    public T withEnv(Map<String, String> variables) {
        variables.forEach(this::withEnv);
        return (T) this;
    }

    /** The same as {@link #withEnv(String, String)}. */
    public void addEnv(String name, String value) {
        withEnv(name, value);
    }

    /** Starts the broker unless it runs, and waits until it is ready. After {@link #stop}, it is empty and has a new address. */
    public synchronized void start() {
        if (running != null) return;
        Blumfeld started = options.withVariables(variables).start();
        try {
            started.bootstrapServers();
        } catch (RuntimeException e) {
            started.close();
            throw e;
        }
        running = started;
    }

    /** Stops the broker if it runs, and deletes its data unless it has a {@link BlumfeldBuilder#dataDir}. */
    public synchronized void stop() {
        Blumfeld stopping = running;
        running = null;
        if (stopping != null) stopping.close();
    }

    /** The same as {@link #stop}. */
    @Override
    public void close() {
        stop();
    }

    /** Whether the broker has started, and {@link #stop} was not called since. */
    public boolean isRunning() {
        return running != null;
    }

    @Override
    boolean needsListenerReport(String testId) {
        return isRunning();
    }

    @Override
    Server server() {
        Blumfeld current = running;
        if (current != null) return current.server();
        throw new IllegalStateException(
                "the broker is not running; call start(), or annotate its field: with @Container in a "
                        + "class with @Testcontainers, or with @ClassRule in JUnit 4");
    }

    /** The same as {@link #bootstrapServers}: {@code host:port}, without {@code PLAINTEXT://}. */
    public String getBootstrapServers() {
        return bootstrapServers();
    }

    /** The host in {@link #getBootstrapServers}. */
    public String getHost() {
        return firstAddress().getHost();
    }

    /** The port in {@link #getBootstrapServers}. */
    public Integer getFirstMappedPort() {
        return firstAddress().getPort();
    }

    /** Returns {@link #getFirstMappedPort} for 9092 and 9093, the ports for clients in Testcontainers' classes. */
    public Integer getMappedPort(int port) {
        if (port == 9092 || port == 9093) return getFirstMappedPort();
        throw new IllegalArgumentException("the broker has no port for " + port + "; use 9092 or 9093");
    }

    private URI firstAddress() {
        return URI.create("kafka://" + bootstrapServers().split(",")[0]);
    }

    /** The same as {@link #log}: only warnings and errors. */
    public String getLogs() {
        return log();
    }
}
