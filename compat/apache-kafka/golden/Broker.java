import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** A single-node Apache Kafka in a separate process, with its clients. */
final class Broker implements AutoCloseable {
    private static final String CLUSTER_ID = "4L6g3nShT-eMCtK--X86sw";

    final Path data;
    private final Path folder;
    private final int port = freePort();
    private final int controllerPort = freePort();
    private Process process;

    Broker(Path folder) throws IOException {
        this.folder = folder;
        this.data = folder.resolve("data");
    }

    static int freePort() throws IOException {
        try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            return socket.getLocalPort();
        }
    }

    /** Short intervals for cleaning, index entries and snapshots, so that little data covers all of them. */
    List<String> properties() {
        String listeners = "PLAINTEXT://localhost:" + port + ",CONTROLLER://localhost:" + controllerPort;
        return List.of("process.roles=broker,controller", "node.id=1", "listeners=" + listeners, "advertised.listeners=" + listeners,
            "controller.listener.names=CONTROLLER", "controller.quorum.bootstrap.servers=localhost:" + controllerPort,
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS",
            "offsets.topic.num.partitions=2", "offsets.topic.replication.factor=1",
            "transaction.state.log.num.partitions=2", "transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1",
            "share.coordinator.state.topic.num.partitions=1", "share.coordinator.state.topic.replication.factor=1", "share.coordinator.state.topic.min.isr=1",
            "group.initial.rebalance.delay.ms=0", "log.index.size.max.bytes=131072", "log.cleaner.backoff.ms=200", "log.initial.task.delay.ms=500",
            "log.segment.delete.delay.ms=600000", "metadata.log.max.record.bytes.between.snapshots=4000", "metadata.max.idle.interval.ms=2000",
            "log.flush.offset.checkpoint.interval.ms=1000", "log.flush.start.offset.checkpoint.interval.ms=1000",
            "group.consumer.session.timeout.ms=60000", "replica.high.watermark.checkpoint.interval.ms=500");
    }

    private Process java(String log, String main, String... args) throws IOException {
        List<String> command = new ArrayList<>(List.of("java", "-Xmx512m", "-cp", System.getProperty("java.class.path"), main));
        command.addAll(List.of(args));
        return new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.appendTo(folder.resolve(log).toFile())).start();
    }

    /** Formats the directories of these properties with the storage tool. */
    private void format(List<String> properties, String... options) throws Exception {
        Path file = Files.write(folder.resolve("format.properties"), properties);
        List<String> args = new ArrayList<>(List.of("format", "--cluster-id", CLUSTER_ID, "--config", file.toString()));
        args.addAll(List.of(options));
        if (java("format.log", "kafka.tools.StorageTool", args.toArray(new String[0])).waitFor() != 0) throw new IOException(Files.readString(folder.resolve("format.log")));
    }

    void format() throws Exception {
        List<String> properties = new ArrayList<>(properties());
        properties.add("log.dirs=" + data);
        format(properties, "--standalone");
        Files.write(folder.resolve("server.properties"), properties);
    }

    /** A node of a static quorum with two log directories, and a separate broker. */
    Path formatOthers() throws Exception {
        Path others = folder.resolve("formatted");
        format(List.of("process.roles=broker,controller", "node.id=1", "listeners=PLAINTEXT://localhost:" + port + ",CONTROLLER://localhost:" + controllerPort,
            "controller.listener.names=CONTROLLER", "controller.quorum.voters=1@localhost:" + controllerPort,
            "log.dirs=" + others.resolve("static-a") + "," + others.resolve("static-b")),
            "--add-scram", "SCRAM-SHA-256=[name=alice,salt=\"c2FsdA==\",iterations=4096,password=secret]");
        format(List.of("process.roles=broker", "node.id=2", "listeners=PLAINTEXT://localhost:" + port, "controller.listener.names=CONTROLLER",
            "controller.quorum.bootstrap.servers=localhost:" + controllerPort, "log.dirs=" + others.resolve("broker-only")));
        return others;
    }

    void start() throws Exception {
        process = java("broker.log", "kafka.Kafka", folder.resolve("server.properties").toString());
        until("Apache Kafka answers", () -> {
            if (!process.isAlive()) throw new IOException("Apache Kafka has ended: " + Files.readString(folder.resolve("broker.log")));
            if (!listens()) return false;
            try (Admin admin = admin()) {
                return admin.describeCluster().nodes().get(5, TimeUnit.SECONDS).size() == 1;
            }
        });
    }

    private boolean listens() throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            return socket.isConnected();
        } catch (ConnectException notYet) {
            return false;
        }
    }

    void stop() throws InterruptedException {
        process.destroy();
        process.waitFor();
    }

    void kill() throws InterruptedException {
        process.destroyForcibly().waitFor();
    }

    @Override
    public void close() {
        if (process != null) process.destroyForcibly();
    }

    static void until(String what, Callable<Boolean> isSo) throws Exception {
        long end = System.nanoTime() + Duration.ofMinutes(5).toNanos();
        while (System.nanoTime() < end) {
            try {
                if (isSo.call()) return;
            } catch (ExecutionException | java.util.concurrent.TimeoutException notYet) {
                // Retries.
            }
            Thread.sleep(100);
        }
        throw new IllegalStateException("not within five minutes: " + what);
    }

    // Clients.

    Properties client(String... namesAndValues) {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", "localhost:" + port);
        for (int i = 0; i < namesAndValues.length; i += 2) properties.put(namesAndValues[i], namesAndValues[i + 1]);
        return properties;
    }

    Admin admin() {
        return Admin.create(client("request.timeout.ms", "5000"));
    }

    KafkaProducer<String, String> producer(String... namesAndValues) {
        return new KafkaProducer<>(client(namesAndValues), new StringSerializer(), new StringSerializer());
    }

    KafkaConsumer<String, String> consumer(String... namesAndValues) {
        Properties properties = client(namesAndValues);
        properties.put("auto.offset.reset", "earliest");
        properties.put("enable.auto.commit", "false");
        return new KafkaConsumer<>(properties, new StringDeserializer(), new StringDeserializer());
    }
}
