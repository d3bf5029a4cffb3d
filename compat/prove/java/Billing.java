import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Bills orders. FORM and MISTAKE select one of the programs in ../README.md. */
public final class Billing {
    private static final String FORM = System.getenv().getOrDefault("FORM", "service");
    private static final boolean IS_SINK = FORM.equals("sink");
    private static final boolean IS_TRANSACTIONAL = FORM.equals("transactional");
    private static final File FOLDER = new File(System.getenv("BLUMFELD_RUN_DIR"));
    private static final Pattern ORDER =
        Pattern.compile("\\{\"id\":(\\d+),\"customer\":\"[^\"]+\",\"product\":\"([^\"]+)\",\"sum\":(\\d+)\\}");
    private static volatile boolean isRunning = true;

    private record Order(String id, String product, String sum) {}

    private final KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings(Map.of(
        "group.id", "billing",
        "heartbeat.interval.ms", 500,
        "fetch.max.wait.ms", 250,
        "auto.offset.reset", has("starts-at-end") ? "latest" : "earliest",
        "isolation.level", has("reads-uncommitted") ? "read_uncommitted" : "read_committed",
        "enable.auto.commit", has("commits-on-timer"),
        "auto.commit.interval.ms", 1000)), new ByteArrayDeserializer(), new ByteArrayDeserializer());
    private final KafkaProducer<byte[], byte[]> producer = IS_SINK ? null : newProducer();
    private final ExecutorService queue = Executors.newSingleThreadExecutor();
    private final Set<String> inMemory = new HashSet<>();

    private static boolean has(String... mistakes) {
        return List.of(mistakes).contains(System.getenv().getOrDefault("MISTAKE", ""));
    }

    private static Map<String, Object> settings(Map<String, Object> more) {
        Map<String, Object> all = new HashMap<>(more);
        all.put("bootstrap.servers", System.getenv("KAFKA_BOOTSTRAP_SERVERS"));
        // Metrics make up much of the start's CPU time.
        all.put("metric.reporters", "");
        all.put("enable.metrics.push", false);
        return all;
    }

    private static KafkaProducer<byte[], byte[]> newProducer() {
        Map<String, Object> all = settings(Map.of(
            "linger.ms", has("no-flush") ? 200 : 0,
            "acks", has("acks-one") ? "1" : "all",
            "enable.idempotence", !has("acks-one", "not-idempotent")));
        if (IS_TRANSACTIONAL) all.put("transactional.id", "billing-" + UUID.randomUUID());
        return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
    }

    public static void main(String[] args) throws InterruptedException {
        CountDownLatch never = new CountDownLatch(1);
        // The JVM ends with its last hook, so this one leaves the end to the main thread.
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            isRunning = false;
            try {
                never.await();
            } catch (InterruptedException error) {
                Thread.currentThread().interrupt();
            }
        }));
        try {
            new Billing().run();
            Runtime.getRuntime().halt(0);
        } catch (Exception error) {
            error.printStackTrace();
            if (has("stays-alive")) never.await();
            Runtime.getRuntime().halt(1);
        }
    }

    private void run() throws Exception {
        if (IS_TRANSACTIONAL) producer.initTransactions();
        if (has("assigns-by-hand")) {
            consumer.assign(consumer.partitionsFor("orders").stream().map(one -> new TopicPartition("orders", one.partition())).toList());
        } else {
            consumer.subscribe(List.of("orders"));
        }
        while (isRunning) {
            List<ConsumerRecord<byte[], byte[]>> batch = new ArrayList<>();
            consumer.poll(Duration.ofMillis(250)).forEach(batch::add);
            if (batch.isEmpty()) continue;
            if (IS_TRANSACTIONAL) transact(batch);
            else work(batch);
        }
        consumer.close();
        if (!IS_SINK && !has("no-flush")) producer.flush();
    }

    private void transact(List<ConsumerRecord<byte[], byte[]>> batch) throws Exception {
        producer.beginTransaction();
        try {
            for (var record : batch) handle(record);
            if (!has("offsets-outside")) producer.sendOffsetsToTransaction(offsetsAfter(batch), consumer.groupMetadata());
            producer.commitTransaction();
        } catch (Exception error) {
            // Closing aborts the transaction, if that is still possible.
            producer.close(Duration.ofSeconds(2));
            throw error;
        }
        if (has("offsets-outside")) commit(batch);
    }

    private void work(List<ConsumerRecord<byte[], byte[]>> batch) throws Exception {
        if (has("commits-first")) commit(batch);
        boolean isDropped = has("drops-batch") && batch.stream().anyMatch(record -> orderIn(record) == null);
        int done = 0;
        for (; done < batch.size() && isRunning; done++) if (!isDropped) handle(batch.get(done));
        if (!has("commits-first")) commit(has("leaves-batch") ? batch : batch.subList(0, done));
    }

    /** Returns null if the record is no order. */
    private static Order orderIn(ConsumerRecord<byte[], byte[]> record) {
        if (record.value() == null && !has("dies-of-tombstone")) return null;
        Matcher order = ORDER.matcher(new String(record.value(), UTF_8));
        if (order.matches()) return new Order(order.group(1), order.group(2), order.group(3));
        if (has("dies-of-bad-record")) throw new IllegalArgumentException("no order at offset " + record.offset());
        return null;
    }

    private void handle(ConsumerRecord<byte[], byte[]> record) throws Exception {
        Order order = orderIn(record);
        if (order == null) {
            if (!IS_SINK && record.value() != null) write("dead-orders", record.key(), record.value());
            return;
        }
        if (IS_SINK) {
            Future<?> inserted = queue.submit(() -> insert(order));
            if (!has("commits-on-timer")) inserted.get();
            return;
        }
        String invoice = "{\"invoice\":\"I-" + order.id + "\",\"sum\":" + order.sum + ",\"written\":" + System.currentTimeMillis() + "}";
        write("invoices", record.key(), invoice.getBytes(UTF_8));
        if (IS_TRANSACTIONAL) return;
        store(order);
        // Another instance may have written a newer total before this one arrived.
        for (int written = -1, total; (total = totalOf(order.product)) != written; written = total) {
            write("totals", order.product.getBytes(UTF_8), ("{\"total\":" + total + "}").getBytes(UTF_8));
        }
    }

    private Void insert(Order order) throws Exception {
        if (has("marks-first") && !new File(FOLDER, "seen-" + order.id).createNewFile()) return null;
        Thread.sleep(30);
        store(order);
        return null;
    }

    private void store(Order order) throws Exception {
        String row = String.join(",", "order", order.id, order.product, order.sum);
        if (has("counts-twice", "inserts-twice")) row += "." + UUID.randomUUID();
        if (has("total-in-memory")) inMemory.add(row);
        else new File(FOLDER, row).createNewFile();
    }

    private int totalOf(String product) {
        Collection<String> names = has("total-in-memory") ? inMemory : List.of(FOLDER.list());
        int total = 0;
        for (String name : names) if (name.contains("," + product + ",")) total += Integer.parseInt(name.split("[,.]")[3]);
        return total;
    }

    private void write(String topic, byte[] key, byte[] value) throws Exception {
        Future<?> sent = producer.send(new ProducerRecord<>(topic, key, value));
        if (has("not-awaited", "no-flush")) return;
        try {
            sent.get();
        } catch (ExecutionException error) {
            if (!has("ignores-errors")) throw error;
        }
    }

    private static Map<TopicPartition, OffsetAndMetadata> offsetsAfter(List<ConsumerRecord<byte[], byte[]>> records) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (var one : records) offsets.put(new TopicPartition(one.topic(), one.partition()), new OffsetAndMetadata(one.offset() + 1));
        return offsets;
    }

    private void commit(List<ConsumerRecord<byte[], byte[]>> records) {
        if (has("commits-on-timer")) return;
        try {
            consumer.commitSync(offsetsAfter(records));
        } catch (CommitFailedException | RebalanceInProgressException error) {
            // After the rebalance, a member gets the records again.
            System.err.println(error.getMessage());
        }
    }
}
