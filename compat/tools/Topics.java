import java.lang.reflect.Constructor;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.MessageFormatter;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Creates, fills and reads topics with Apache Kafka's Java client. Arguments: the bootstrap servers, a command, and the arguments that `topics.ts` describes. */
public final class Topics {
    private static final Duration PATIENCE = Duration.ofMinutes(2);
    private static final long MINUTE_MS = 60_000;
    private static final String[] WORDS = {"", "a", "order", "größe", "日本語", "🙂", "null", " ", "x:y,z"};

    private final String servers;
    private final String topic;
    private Random random;
    private List<String> codecs;
    private Set<String> traits;
    private int partitionCount;

    private Topics(String servers, String topic) {
        this.servers = servers;
        this.topic = topic;
    }

    public static void main(String[] args) throws Exception {
        Topics topics = new Topics(args[0], args[2]);
        List<String> rest = List.of(args).subList(3, args.length);
        switch (args[1]) {
            case "create" -> topics.create(Integer.parseInt(rest.get(0)), Short.parseShort(rest.get(1)), pairsOf(rest.subList(2, rest.size())));
            case "fill" -> topics.fill(Long.parseLong(rest.get(0)), List.of(rest.get(1).split(",")), Set.copyOf(rest.subList(2, rest.size())));
            case "transact" -> topics.transact(Long.parseLong(rest.get(0)), Path.of(rest.get(1)));
            case "print" -> topics.print(rest.get(0), pairsOf(rest.subList(1, rest.size())));
            case "commits" -> printCommits(args[0], args[2]);
            default -> throw new IllegalArgumentException("unknown command " + args[1]);
        }
    }

    private static Map<String, String> pairsOf(List<String> pairs) {
        Map<String, String> map = new HashMap<>();
        for (String pair : pairs) map.put(pair.split("=", 2)[0], pair.split("=", 2)[1]);
        return map;
    }

    private static Admin admin(String servers) {
        return Admin.create(Map.of("bootstrap.servers", servers, "enable.metrics.push", false));
    }

    private KafkaConsumer<byte[], byte[]> consumer(String isolationLevel) {
        Map<String, Object> configs = Map.of("bootstrap.servers", servers, "isolation.level", isolationLevel, "fetch.max.wait.ms", 10,
            "enable.metrics.push", false, "retry.backoff.ms", 20, "auto.offset.reset", "none");
        return new KafkaConsumer<>(configs, new ByteArrayDeserializer(), new ByteArrayDeserializer());
    }

    private KafkaProducer<byte[], byte[]> producer(String transactionalId) {
        Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", servers, "compression.type", pick(codecs), "linger.ms", 1000,
            "enable.idempotence", !traits.contains("old-format"), "enable.metrics.push", false, "retry.backoff.ms", 20));
        if (transactionalId != null) configs.putAll(Map.of("transactional.id", topic + transactionalId, "transaction.timeout.ms", 900_000));
        KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(configs, new ByteArraySerializer(), new ByteArraySerializer());
        if (transactionalId != null) producer.initTransactions();
        return producer;
    }

    private static void until(String what, Callable<Boolean> isDone) throws Exception {
        long deadline = System.nanoTime() + PATIENCE.toNanos();
        while (!isDone.call()) {
            if (System.nanoTime() > deadline) throw new IllegalStateException(what + ": not within " + PATIENCE);
            Thread.sleep(50);
        }
    }

    private List<TopicPartition> partitionsOf(KafkaConsumer<?, ?> consumer) throws Exception {
        List<TopicPartition> partitions = new ArrayList<>();
        until("the topic is known", () -> {
            consumer.partitionsFor(topic).forEach(one -> partitions.add(new TopicPartition(topic, one.partition())));
            return !partitions.isEmpty();
        });
        return partitions;
    }

    private void create(int partitions, short replicas, Map<String, String> configs) throws Exception {
        try (Admin admin = admin(servers)) {
            admin.createTopics(List.of(new NewTopic(topic, partitions, replicas).configs(configs))).all().get();
        }
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    /** Returns null, text, or bytes that are not text. They contain no line ends or tabs, which separate the output of the tools. */
    private byte[] bytes() {
        int kind = random.nextInt(40);
        if (kind < 5) return null;
        if (kind < 30) return (pick(List.of(WORDS)) + pick(List.of(WORDS))).getBytes(StandardCharsets.UTF_8);
        byte[] bytes = new byte[random.nextInt(kind == 39 ? 5000 : 40)];
        for (int i = 0; i < bytes.length; i++) bytes[i] = (byte) (14 + random.nextInt(242));
        return bytes;
    }

    private ProducerRecord<byte[], byte[]> record(int partition) {
        boolean isCompacted = traits.contains("compacted");
        long ageMs = isCompacted ? random.nextLong(MINUTE_MS) : random.nextLong(random.nextBoolean() ? MINUTE_MS : 1_000_000 * MINUTE_MS);
        byte[] key = isCompacted ? ("key-" + random.nextInt(12)).getBytes() : bytes();
        ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(topic, partition, System.currentTimeMillis() - ageMs, key, bytes());
        if (!traits.contains("old-format")) for (int i = random.nextInt(5) - 2; i > 0; i--) record.headers().add(pick(List.of(WORDS)), bytes());
        return record;
    }

    /** Sends a few records, and returns their places once the broker has them. */
    private List<RecordMetadata> send(KafkaProducer<byte[], byte[]> producer) throws Exception {
        List<Future<RecordMetadata>> sent = new ArrayList<>();
        for (int i = 1 + random.nextInt(8); i > 0; i--) sent.add(producer.send(record(random.nextInt(partitionCount))));
        producer.flush();
        List<RecordMetadata> places = new ArrayList<>();
        for (Future<RecordMetadata> one : sent) places.add(one.get());
        return places;
    }

    /** Interleaves the records of a plain producer and of two transactional ones. Returns the places of the aborted records. */
    private Set<String> interleave(int steps) throws Exception {
        List<KafkaProducer<byte[], byte[]>> producers = new ArrayList<>(List.of(producer(null)));
        if (traits.contains("transactions")) producers.addAll(List.of(producer("-a"), producer("-b")));
        Set<String> aborted = new HashSet<>();
        Map<KafkaProducer<byte[], byte[]>, List<RecordMetadata>> open = new HashMap<>();
        for (int step = 0; step < steps + producers.size(); step++) {
            boolean isLast = step >= steps;
            KafkaProducer<byte[], byte[]> producer = isLast ? producers.get(step - steps) : pick(producers);
            if (producer == producers.get(0)) {
                send(producer);
                continue;
            }
            if (open.putIfAbsent(producer, new ArrayList<>()) == null) producer.beginTransaction();
            open.get(producer).addAll(send(producer));
            if (!isLast && random.nextInt(3) == 0) continue;
            List<RecordMetadata> places = open.remove(producer);
            if (random.nextBoolean()) producer.commitTransaction();
            else {
                producer.abortTransaction();
                for (RecordMetadata place : places) aborted.add(place.partition() + "@" + place.offset());
            }
        }
        producers.forEach(KafkaProducer::close);
        awaitMarkers();
        return aborted;
    }

    private void awaitMarkers() throws Exception {
        try (KafkaConsumer<?, ?> committed = consumer("read_committed"); KafkaConsumer<?, ?> all = consumer("read_uncommitted")) {
            List<TopicPartition> partitions = partitionsOf(all);
            until("all transactions have ended", () -> committed.endOffsets(partitions).equals(all.endOffsets(partitions)));
        }
    }

    /** Starts new segments, and waits until the cleaner can remove nothing more, so that all readers find the same records. */
    private void compact(Set<String> aborted) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = producer(null)) {
            long timestamp = System.currentTimeMillis() + 50 * MINUTE_MS;
            for (int partition = 0; partition < partitionCount; partition++)
                producer.send(new ProducerRecord<>(topic, partition, timestamp, "roll".getBytes(), bytes()));
        }
        until("the topic is compacted", () -> {
            Set<String> keys = new HashSet<>();
            return read("read_uncommitted").stream()
                .allMatch(one -> keys.add(one.partition() + new String(one.key())) && !aborted.contains(one.partition() + "@" + one.offset()));
        });
    }

    /** Moves the start of each partition to a random offset in its first half, which may be inside a batch or a transaction. */
    private void deleteRecords() throws Exception {
        try (Admin admin = admin(servers); KafkaConsumer<?, ?> consumer = consumer("read_committed")) {
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitionsOf(consumer));
            Map<TopicPartition, RecordsToDelete> starts = new HashMap<>();
            for (int index = 0; index < partitionCount; index++) {
                TopicPartition partition = new TopicPartition(topic, index);
                starts.put(partition, RecordsToDelete.beforeOffset((long) (ends.get(partition) * (0.1 + 0.4 * random.nextDouble()))));
            }
            admin.deleteRecords(starts).all().get();
        }
    }

    private void prepare(long seed, List<String> codecs, Set<String> traits) throws Exception {
        this.random = new Random(seed);
        this.codecs = codecs;
        this.traits = traits;
        try (KafkaConsumer<?, ?> consumer = consumer("read_uncommitted")) {
            partitionCount = partitionsOf(consumer).size();
        }
    }

    private void fill(long seed, List<String> codecs, Set<String> traits) throws Exception {
        prepare(seed, codecs, traits);
        for (String codec : codecs) {
            this.codecs = List.of(codec);
            try (KafkaProducer<byte[], byte[]> producer = producer(null)) {
                send(producer);
            }
        }
        this.codecs = codecs;
        Set<String> aborted = interleave(16);
        if (traits.contains("compacted")) {
            compact(aborted);
            interleave(3);
        }
        if (traits.contains("deleted")) deleteRecords();
        if (traits.contains("open")) {
            KafkaProducer<byte[], byte[]> producer = producer("-open");
            producer.beginTransaction();
            send(producer);
            // With more time, the producer would abort its transaction.
            producer.close(Duration.ZERO);
            try (KafkaProducer<byte[], byte[]> plain = producer(null)) {
                send(plain);
            }
        }
    }

    /** Commits and aborts transactions until the file exists. */
    private void transact(long seed, Path end) throws Exception {
        prepare(seed, List.of("none", "gzip", "snappy", "lz4"), Set.of());
        KafkaProducer<byte[], byte[]> producer = producer("-a");
        while (!Files.exists(end)) {
            try {
                producer.beginTransaction();
                send(producer);
                if (random.nextBoolean()) producer.commitTransaction();
                else producer.abortTransaction();
            } catch (KafkaException | ExecutionException failed) {
                producer.close(Duration.ZERO);
                producer = producer("-a");
            }
            Thread.sleep(100);
        }
        producer.close();
        awaitMarkers();
    }

    private List<ConsumerRecord<byte[], byte[]>> read(String isolationLevel) throws Exception {
        try (KafkaConsumer<byte[], byte[]> consumer = consumer(isolationLevel)) {
            List<TopicPartition> partitions = partitionsOf(consumer);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
            long deadline = System.nanoTime() + PATIENCE.toNanos();
            while (partitions.stream().anyMatch(one -> consumer.position(one) < ends.get(one))) {
                if (System.nanoTime() > deadline) throw new IllegalStateException(topic + " was not read within " + PATIENCE);
                consumer.poll(Duration.ofMillis(20)).forEach(records::add);
            }
            return records;
        }
    }

    private void print(String isolationLevel, Map<String, String> properties) throws Exception {
        // The console consumer's formatter is not public.
        Constructor<?> constructor = Class.forName("org.apache.kafka.tools.consumer.DefaultMessageFormatter").getDeclaredConstructor();
        constructor.setAccessible(true);
        try (MessageFormatter formatter = (MessageFormatter) constructor.newInstance()) {
            formatter.configure(properties);
            for (ConsumerRecord<byte[], byte[]> record : read(isolationLevel)) formatter.writeTo(record, System.out);
        }
    }

    private static void printCommits(String servers, String group) throws Exception {
        try (Admin admin = admin(servers)) {
            admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get()
                .forEach((partition, commit) -> System.out.println(partition + " " + commit.offset()));
        }
    }
}
