package io.blumfeld;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The options of a broker or cluster: {@code Blumfeld.broker().topic("orders", 3).start()}. */
public final class BlumfeldBuilder {
    private final List<String> command = new ArrayList<>();
    /** Passwords by user name. */
    final Map<String, String> users = new LinkedHashMap<>();
    /** The broker's environment. It has the passwords, because other users of this machine could read them in the command. */
    private final Map<String, String> variables = new LinkedHashMap<>();

    boolean hasTls;
    /** Null: the default. */
    @Nullable
    Boolean resetBeforeEach;

    boolean clearBeforeEach;

    /** Null: the data is temporary. */
    @Nullable
    private Path dataDir;

    BlumfeldBuilder(String... command) {
        this.command.addAll(List.of(command));
        flags("--host", "127.0.0.1", "--port", "0", "--control", "0", "--schema-registry", "0", "--requests");
        // The broker then also listens on ::1, the other address of localhost.
        variables.put("BLUMFELD_HAS_DEFAULT_HOST", "true");
    }

    /** A running broker keeps a copy, so that its user may change this builder, and start other brokers with it. */
    private BlumfeldBuilder(BlumfeldBuilder other) {
        command.addAll(other.command);
        users.putAll(other.users);
        variables.putAll(other.variables);
        hasTls = other.hasTls;
        dataDir = other.dataDir;
        resetBeforeEach = other.resetBeforeEach;
        clearBeforeEach = other.clearBeforeEach;
    }

    BlumfeldBuilder flags(String... flags) {
        command.addAll(List.of(flags));
        return this;
    }

    /** Returns a copy whose broker also gets these environment variables. */
    BlumfeldBuilder withVariables(Map<String, String> more) {
        BlumfeldBuilder copy = new BlumfeldBuilder(this);
        copy.variables.putAll(more);
        return copy;
    }

    boolean isCluster() {
        return command.get(0).equals("cluster-fixture");
    }

    /** The number of controllers of a cluster, 1 by default. With 3, the cluster survives the loss of any one node. */
    public BlumfeldBuilder controllers(int controllers) {
        if (!isCluster())
            throw new IllegalStateException("a single broker is its own controller; use Blumfeld.cluster(brokers)");
        return flags("--controllers", String.valueOf(controllers));
    }

    /** Creates a topic with the default number of partitions, which is 1 unless {@code num.partitions} is set. */
    public BlumfeldBuilder topic(String name) {
        return flags("--topic", name);
    }

    /** Creates a topic. It exists from the start and, empty, after each {@link Blumfeld#reset}. */
    public BlumfeldBuilder topic(String name, int partitions) {
        return flags("--topic", name + ":" + partitions);
    }

    /** Creates a topic with configs, such as {@code Map.of("cleanup.policy", "compact")}. */
    public BlumfeldBuilder topic(String name, int partitions, Map<String, ?> configs) {
        return topic(name, partitions, "", configs);
    }

    /** Creates a topic with this number of replicas of each partition, for a cluster. */
    public BlumfeldBuilder topic(String name, int partitions, int replicationFactor, Map<String, ?> configs) {
        return topic(name, partitions, String.valueOf(replicationFactor), configs);
    }

    private BlumfeldBuilder topic(String name, int partitions, String replicationFactor, Map<String, ?> configs) {
        StringBuilder text = new StringBuilder(name + ":" + partitions + ":" + replicationFactor + ":");
        for (Map.Entry<String, ?> one : configs.entrySet())
            text.append(one.getKey())
                    .append('=')
                    .append(String.valueOf(one.getValue()).replaceAll("\\s", ""))
                    .append(';');
        if (!configs.isEmpty()) text.setLength(text.length() - 1);
        return flags("--topic", text.toString());
    }

    /** Creates topics with the default number of partitions. */
    public BlumfeldBuilder topics(String... names) {
        for (String name : names) topic(name);
        return this;
    }

    /**
     * Registers a schema of the broker's own schema registry: {@code schema("orders-value", Path.of("order.avsc"))}. It exists
     * from the start and after each {@link Blumfeld#reset}. The file ends in {@code .avsc}, {@code .proto} or {@code .json}.
     */
    public BlumfeldBuilder schema(String subject, Path file) {
        return flags("--schema", subject + "=" + file);
    }

    /** Sets one of Apache Kafka's broker settings, such as {@code log.retention.ms}. */
    public BlumfeldBuilder setting(String name, Object value) {
        return flags("--override", name + "=" + value);
    }

    /** Sets several of Apache Kafka's broker settings. */
    public BlumfeldBuilder settings(Map<String, ?> settings) {
        settings.forEach(this::setting);
        return this;
    }

    /** Adds a user. Clients then have to authenticate: {@link Blumfeld#clientSettings(String)} has their settings. */
    public BlumfeldBuilder user(String name, String password) {
        String variable = "BLUMFELD_PASSWORD_" + name.toUpperCase(Locale.ROOT).replaceAll("[^A-Z0-9]", "_");
        if (variables.put(variable, password) != null)
            throw new IllegalArgumentException(
                    "the user " + name + " differs from another one only in case or punctuation; rename it");
        users.put(name, password);
        return flags("--user", name);
    }

    /** Encrypts connections. Clients have to trust the CA in {@link Blumfeld#caFile}. */
    public BlumfeldBuilder tls() {
        hasTls = true;
        return flags("--tls", "auto");
    }

    /**
     * Behaves like the cluster of a profile, or like a release of Apache Kafka from 0.11 to 4.4: {@code like("production.json")}
     * or {@code like("kafka:2.8")}. A relative path begins in the working directory. By default, the variable
     * {@code BLUMFELD_LIKE} decides.
     */
    public BlumfeldBuilder like(String profileOrRelease) {
        return flags("--like", profileOrRelease);
    }

    /**
     * Uses Apache Kafka's defaults instead of the defaults for development. Groups and transactions then need three
     * brokers.
     */
    public BlumfeldBuilder kafkaDefaults() {
        return flags("--kafka-defaults");
    }

    /**
     * Takes each step as late as Apache Kafka may, so that races show. By default, the variable
     * {@code BLUMFELD_WORST_CASE} decides.
     */
    public BlumfeldBuilder worstCase() {
        return worstCase(1);
    }

    /** Like {@link #worstCase()}, and multiplies its delays by up to 10. 0 turns the mode off, even if the variable is set. */
    public BlumfeldBuilder worstCase(double scale) {
        return replaceWorstCaseFlag("--worst-case-scale=" + scale);
    }

    /** Selects the delays by name, with the text of {@code BLUMFELD_WORST_CASE}: {@code worstCase("2,-election")}. */
    public BlumfeldBuilder worstCase(String delays) {
        return replaceWorstCaseFlag("--worst-case=" + (delays.isBlank() ? "false" : delays));
    }

    private BlumfeldBuilder replaceWorstCaseFlag(String flag) {
        command.removeIf(argument -> argument.startsWith("--worst-case"));
        return flags(flag);
    }

    /**
     * Keeps the data in this directory. By default, the data is temporary. {@link #build} refuses a directory that already holds
     * data, unless {@link #resetBeforeEach} or {@link #clearBeforeEach} says what to do with it.
     */
    public BlumfeldBuilder dataDir(Path directory) {
        dataDir = directory;
        return flags("--data-dir", directory.toString());
    }

    /**
     * Whether each test starts with the data that was there before the first test, such as the data of {@code @BeforeAll}
     * methods. This is the default, except for tests with Spring, Quarkus or Micronaut, whose listeners continue to run between
     * tests. Has an effect only with {@link #build}. Data is never reset while tests run in parallel.
     */
    public BlumfeldBuilder resetBeforeEach(boolean resetBeforeEach) {
        this.resetBeforeEach = resetBeforeEach;
        return this;
    }

    /**
     * Whether {@link Blumfeld#clear} runs before each test, in place of any reset. It also deletes the records of
     * {@code @BeforeAll} methods. Has an effect only with {@link #build}. Data is never cleared while tests run in parallel.
     */
    public BlumfeldBuilder clearBeforeEach(boolean clearBeforeEach) {
        this.clearBeforeEach = clearBeforeEach;
        return this;
    }

    /**
     * Starts the broker. This method returns at once, and everything that needs the broker waits until it is ready. The broker
     * stops with {@link Blumfeld#close}, or with this process, even if this process is killed.
     */
    public Blumfeld start() {
        return new Blumfeld(new BlumfeldBuilder(this), launch());
    }

    /**
     * Starts a broker for JUnit 6, in a field with {@code @RegisterExtension}. With a static field, all tests of the
     * class use the same broker. Otherwise, each test has its own broker.
     */
    public Blumfeld build() {
        if (dataDir != null && resetBeforeEach == null && !clearBeforeEach) FoundData.refuse(dataDir);
        try {
            return JUnitBlumfeld.of(new BlumfeldBuilder(this));
        } catch (NoClassDefFoundError e) {
            throw new BlumfeldException("build() is for JUnit 6, which is not on the class path; use start()", e);
        }
    }

    Server launch() {
        List<String> whole = new ArrayList<>(command);
        if (dataDir == null) whole.add("--temporary");
        return OtherKafka.IS_SELECTED ? new OtherKafka(whole, variables) : new BrokerProcess(whole, variables);
    }
}
