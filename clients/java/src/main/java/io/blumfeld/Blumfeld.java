package io.blumfeld;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * A Kafka broker for tests, or a cluster of brokers, in a process of its own.
 *
 * <pre>{@code
 * try (Blumfeld kafka = Blumfeld.broker().topic("orders", 3).start()) {
 *     var producer = new KafkaProducer<>(kafka.clientSettings(), new StringSerializer(), new StringSerializer());
 * }
 * }</pre>
 *
 * <p>Several threads may use the same object.
 */
public class Blumfeld implements AutoCloseable {
    private static final Duration WAIT = Duration.ofSeconds(10);
    private static final int POLL_MS = 5;

    final BlumfeldBuilder options;
    /** Null in a subclass that has its own. */
    private final @Nullable Server server;
    /** A test's timeout interrupts its wait before the report is written. */
    volatile @Nullable Wait latestInterruptedWait;

    Blumfeld(BlumfeldBuilder options, @Nullable Server server) {
        this.options = options;
        this.server = server;
    }

    /** Configures a single broker. */
    public static BlumfeldBuilder broker() {
        return new BlumfeldBuilder("start");
    }

    /** Configures a cluster with this number of brokers. All methods of this class act on the whole cluster. */
    public static BlumfeldBuilder cluster(int brokers) {
        return new BlumfeldBuilder("cluster-fixture", "--brokers", String.valueOf(brokers));
    }

    Server server() {
        return Objects.requireNonNull(server);
    }

    /** Whether {@link FailureReportListener} has to report on this failed test or class, which has the broker in a static field. */
    boolean needsListenerReport(String testId) {
        return false;
    }

    Control control() {
        return new Control(server());
    }

    /** The value for {@code bootstrap.servers} of clients. */
    public String bootstrapServers() {
        return server().addresses().bootstrapServers;
    }

    /** The settings of a client, for {@code new KafkaProducer}. If the broker has users, the client is the first one. */
    public Map<String, Object> clientSettings() {
        return settingsOf(
                options.users.isEmpty()
                        ? null
                        : options.users.keySet().iterator().next());
    }

    /** The settings of a client that logs in as this user. */
    public Map<String, Object> clientSettings(String user) {
        if (options.users.containsKey(user)) return settingsOf(user);
        throw new IllegalArgumentException("there is no user " + user + "; there are " + options.users.keySet());
    }

    private Map<String, Object> settingsOf(@Nullable String user) {
        Map<String, Object> settings = new LinkedHashMap<>();
        settings.put("bootstrap.servers", bootstrapServers());
        if (user != null || options.hasTls)
            settings.put("security.protocol", (user == null ? "" : "SASL_") + (options.hasTls ? "SSL" : "PLAINTEXT"));
        if (options.hasTls) {
            settings.put("ssl.truststore.type", "PEM");
            settings.put("ssl.truststore.location", caFile().toString());
        }
        if (user != null) {
            // Kafka accepts only ASCII in the messages of SCRAM.
            boolean isAscii = user.chars().allMatch(character -> character < 128);
            String module = isAscii ? "scram.ScramLoginModule" : "plain.PlainLoginModule";
            settings.put("sasl.mechanism", isAscii ? "SCRAM-SHA-512" : "PLAIN");
            settings.put(
                    "sasl.jaas.config",
                    "org.apache.kafka.common.security." + module + " required username=\"" + quoted(user)
                            + "\" password=\"" + quoted(options.users.get(user)) + "\";");
        }
        return settings;
    }

    private static String quoted(String text) {
        return text.replace("\\", "\\\\").replace("\"", "\\\"");
    }

    /** With {@link BlumfeldBuilder#tls}: the PEM file with the certificate that clients have to trust. */
    public Path caFile() {
        String file = server().addresses().caFile;
        if (options.hasTls && file != null) return Path.of(file);
        throw new BlumfeldException("the broker has no certificate; set tls() in its builder");
    }

    /** With {@link BlumfeldBuilder#tls}: the certificate that clients have to trust, as PEM text. */
    public String ca() {
        try {
            return Files.readString(caFile());
        } catch (IOException e) {
            throw new BlumfeldException("cannot read the certificate in " + caFile(), e);
        }
    }

    /** The address of the broker's own schema registry, for {@code schema.registry.url}. */
    public String schemaRegistryUrl() {
        return server().addresses().schemaRegistryUrl;
    }

    /** The address of the control interface. */
    public String controlUrl() {
        return server().addresses().controlUrl;
    }

    /** The bearer token that the control interface requires for changes. */
    public String controlToken() {
        return server().addresses().controlToken;
    }

    /** The address of the console, for a browser. */
    public String consoleUrl() {
        return controlUrl() + "/?token=" + controlToken();
    }

    /** The latest warnings and errors of the broker. The report of a failed test contains those that it has caused. */
    public String log() {
        return String.join("\n", server().logSince(Instant.MIN));
    }

    /** The broker's clock. */
    public Time time() {
        return new Time(control());
    }

    /** Faults to inject into the requests of clients. */
    public Faults faults() {
        return new Faults(control());
    }

    /** Creates a topic, which exists until the next {@link #reset}. */
    public void createTopic(String name, int partitions) {
        createTopic(name, partitions, Map.of());
    }

    /** Creates a topic with configs, such as {@code Map.of("cleanup.policy", "compact")}. */
    public void createTopic(String name, int partitions, Map<String, ?> configs) {
        create(name, partitions, null, configs);
    }

    /** Creates a topic with this number of replicas of each partition, for a cluster. */
    public void createTopic(String name, int partitions, int replicationFactor, Map<String, ?> configs) {
        create(name, partitions, replicationFactor, configs);
    }

    private void create(String name, int partitions, @Nullable Integer replicationFactor, Map<String, ?> configs) {
        Map<String, String> texts = new LinkedHashMap<>();
        configs.forEach((key, value) -> texts.put(key, String.valueOf(value)));
        control()
                .post(
                        "topics",
                        "name",
                        name,
                        "partitions",
                        partitions,
                        "replicationFactor",
                        replicationFactor,
                        "configs",
                        texts);
        // Each broker of a cluster learns of the topic at its own time.
        if (server().addresses().isCluster) waitFor(() -> partitions(name));
    }

    /** Deletes a topic and its records. */
    public void deleteTopic(String name) {
        control().delete("topics/" + Control.segment(name));
    }

    /** Returns the leader, the replicas and the offsets of each partition. */
    public List<PartitionState> partitions(String topic) {
        return Answer.list(control().get("topics/" + Control.segment(topic)), "partitions", PartitionState::new);
    }

    /** Returns the leader, the replicas and the offsets of a partition. */
    public PartitionState partition(String topic, int partition) {
        for (PartitionState one : partitions(topic)) if (one.partition() == partition) return one;
        throw new BlumfeldException("there is no partition " + topic + "-" + partition, "missing", null);
    }

    /** Makes a broker of a cluster the preferred leader of a partition, and waits until it is the leader. */
    public void moveLeader(String topic, int partition, int brokerId) {
        String path = "topics/" + Control.segment(topic) + "/partitions/" + partition + "/leader";
        control().put(path, "broker", brokerId);
        waitFor(() -> partition(topic, partition).leader() == brokerId);
    }

    /** Makes a broker of a cluster the coordinator of a group, and of the groups that are stored in the same partition. */
    public void moveGroupCoordinator(String groupId, int brokerId) {
        control().with("group", groupId).put("coordinator", "broker", brokerId);
    }

    /** Makes a broker of a cluster the coordinator of a transactional id, and of those that are stored in the same partition. */
    public void moveTransactionCoordinator(String transactionalId, int brokerId) {
        control().with("transactionalId", transactionalId).put("coordinator", "broker", brokerId);
    }

    /**
     * Loses the records of a partition from this offset on, as an unclean leader election does. Whole batches are lost. Returns
     * the offset of the next record.
     */
    public long truncate(String topic, int partition, long offset) {
        String path = "topics/" + Control.segment(topic) + "/partitions/" + partition + "/truncate";
        return ((Number) control().post(path, "offset", offset).get("endOffset")).longValue();
    }

    /** Writes a message without a Kafka client, to test a consumer. The key selects the partition, as in Kafka clients. */
    public ProducedMessage produce(String topic, @Nullable String key, @Nullable String value) {
        return produce(topic, new NewMessage().key(key).value(value));
    }

    /** Writes a message with binary content, headers, a partition or a timestamp. */
    public ProducedMessage produce(String topic, NewMessage message) {
        return new ProducedMessage(control().post("topics/" + Control.segment(topic) + "/messages", message.json));
    }

    /** Returns the messages of a topic that consumers with {@code read_committed} get, newest last. */
    public List<Message> messages(String topic) {
        return messages(topic, new MessagesOptions());
    }

    /** Returns selected messages of a topic, newest last. */
    public List<Message> messages(String topic, MessagesOptions options) {
        return options.read(control(), topic);
    }

    /** Returns all messages of a topic, newest last, also those of open and aborted transactions. */
    public List<Message> uncommittedMessages(String topic) {
        return messages(topic, new MessagesOptions().uncommitted());
    }

    /** Returns the same messages as {@link #messages(String)}, decoded by their schemas in the schema registry. */
    public List<Message> decodedMessages(String topic) {
        return messages(topic, new MessagesOptions().decoded());
    }

    /** Returns the latest requests of clients, newest last. */
    public List<Request> requests() {
        return requestsOf(null);
    }

    /** Returns the latest requests of an API, such as {@code Produce}, newest last. */
    public List<Request> requests(String api) {
        return requestsOf(api);
    }

    private List<Request> requestsOf(@Nullable String api) {
        Control control = control();
        return Answer.list(
                control.get("requests", "api", api, "limit", 10_000), "requests", json -> new Request(json, control));
    }

    /**
     * Waits up to ten seconds until a condition is met.
     *
     * <pre>{@code
     * List<Message> orders = kafka.waitFor(Condition.messages("orders", 3));
     * }</pre>
     */
    public <T> T waitFor(Condition<T> condition) {
        return waitFor(condition, WAIT);
    }

    /** Waits until a condition is met. After {@code timeout}, throws an exception that describes the current state. */
    public <T> T waitFor(Condition<T> condition, Duration timeout) {
        return condition.waitFor(this, timeout);
    }

    /**
     * Waits up to ten seconds until the function returns neither null nor false, and throws nothing.
     *
     * <pre>{@code
     * kafka.waitFor(() -> received.size() == 3);
     * }</pre>
     */
    public <T> T waitFor(Callable<? extends @Nullable T> condition) {
        return waitFor(condition, WAIT);
    }

    /** Waits until the function returns neither null nor false, and throws nothing. */
    public <T> T waitFor(Callable<? extends @Nullable T> condition, Duration timeout) {
        AtomicReference<String> actualState = new AtomicReference<>("it has not returned");
        try (Wait wait = new Wait(this, () -> "a function to return a true value; " + actualState.get())) {
            T result = poll(condition, timeout, wait, actualState);
            wait.throwIfEnded();
            return result;
        }
    }

    private static <T> T poll(
            Callable<? extends @Nullable T> condition,
            Duration timeout,
            Wait wait,
            AtomicReference<String> actualState) {
        long end = System.nanoTime() + timeout.toNanos();
        while (true) {
            wait.throwIfEnded();
            Throwable thrown = null;
            try {
                T result = condition.call();
                if (result != null && !Boolean.FALSE.equals(result)) return result;
                actualState.set("it returned " + result);
            } catch (InterruptedException e) {
                throw wait.recordInterrupt(e);
            } catch (Exception | AssertionError e) {
                RuntimeException skip = Skipping.causeOf(e);
                if (skip != null) throw skip;
                thrown = e;
                actualState.set("it threw: " + e.getMessage());
            }
            if (System.nanoTime() >= end)
                throw new BlumfeldException(
                        "the condition was not met within " + timeout.toMillis() + " ms"
                                + (thrown == null ? "" : ": " + thrown.getMessage()),
                        "timeout",
                        thrown);
            try {
                Thread.sleep(POLL_MS);
            } catch (InterruptedException e) {
                throw wait.recordInterrupt(e);
            }
        }
    }

    /** Finds out why the consumers of a group get no records, or keep rebalancing. Takes one to several seconds. */
    public Explanation explainGroup(String groupId) {
        return new Explanation(control().get("explain", "group", groupId));
    }

    /** Finds out why consumers of a topic get no records. */
    public Explanation explainTopic(String topic) {
        return new Explanation(control().get("explain", "topic", topic));
    }

    /** Finds out why a transaction stays open. */
    public Explanation explainTransaction(String transactionalId) {
        return new Explanation(control().get("explain", "transactionalId", transactionalId));
    }

    /** Removes all members of a group, as if their sessions had expired. Returns their member ids. */
    public List<String> expel(String groupId) {
        return expel(groupId, null);
    }

    /** Removes a member of a group by its member id, its {@code group.instance.id} or its client id. */
    public List<String> expel(String groupId, @Nullable String member) {
        Control group = control().with("group", groupId, "member", member);
        return Answer.textsOf(group.post("group/expel").get("memberIds"));
    }

    /** Starts a rebalance of a group, whose members stay. Returns their number. */
    public int rebalance(String groupId) {
        Object members =
                control().with("group", groupId).post("group/rebalance").get("members");
        return ((Number) members).intValue();
    }

    /** Deletes everything between two tests, and creates the topics of the builder again. Clients stay connected. */
    public void reset() {
        control().post("reset");
    }

    /**
     * Deletes the records between two tests, moves all groups to the end, and removes faults. Offsets go on. Topics, members,
     * producers, schemas and the changelogs of Kafka Streams stay.
     */
    public void clear() {
        control().post("clear");
    }

    /** Stops the broker cleanly, and starts it again with the same data and at the same address. */
    public void restart() {
        restart(Duration.ZERO);
    }

    /** Stops the broker, and starts it again after the pause. In a cluster, the brokers restart one after another. */
    public void restart(Duration pause) {
        Control control = control();
        for (Object id : Answer.list(control.get("brokers"), "brokers", one -> one.get("nodeId")))
            control.post("brokers/" + id + "/restart", "pauseMs", pause.toMillis());
    }

    /** Saves all data under a name, while the broker continues to serve clients. */
    public void snapshot(String name) {
        control().put("snapshots/" + Control.segment(name));
    }

    /** Restores a snapshot, any number of times. Clients stay connected. */
    public void restore(String name) {
        control().post("snapshots/" + Control.segment(name) + "/restore");
    }

    /** Returns all snapshots. */
    public List<Snapshot> snapshots() {
        return Answer.list(control().get("snapshots"), "snapshots", Snapshot::new);
    }

    /** Starts a copy with the same data, at another address. It also stops when this broker stops or is reset. */
    public Blumfeld fork() {
        return new Blumfeld(options, new Fork(server()));
    }

    /** The brokers of a cluster, in the order of their ids, which start at 1. A single broker has an empty list. */
    public List<ClusterBroker> brokers() {
        return ClusterBroker.allOf(server().addresses(), control());
    }

    /** The controllers of a cluster, with the ids 100, 101 and so on. A single broker has an empty list. */
    public List<ClusterController> controllers() {
        Control control = control();
        return Answer.list(control.get("controllers"), "controllers", one -> new ClusterController(one, control));
    }

    /** The leader of the controllers of a cluster. Waits for an election, and fails if no majority runs. */
    public ClusterController activeController() {
        Control control = control();
        return new ClusterController(control.get("controllers/active"), control);
    }

    /** Stops the broker, and deletes its data unless it has a {@link BlumfeldBuilder#dataDir}. May be called repeatedly. */
    @Override
    public void close() {
        server().stop();
    }
}
