import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.*;
import org.apache.kafka.streams.processor.internals.DefaultKafkaClientSupplier;
import org.apache.kafka.streams.state.Stores;

/**
 * A name that begins with `billing` runs the transactional service. Others run Kafka Streams, `tally` with the streams protocol.
 * The clients of the test itself connect to `testAddress`.
 */
public record Application(String name, String testAddress, Map<String, Object> connectionConfig) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  public static void main(String[] names) throws Exception {
    String address = System.getenv("KAFKA_BOOTSTRAP_SERVERS");
    for (String name : names) new Application(name, address, Map.of("bootstrap.servers", address)).run();
  }

  /** Returns once an input record has led to a committed output. */
  void run() throws Exception {
    Map<String, Object> testConfig = Map.of("bootstrap.servers", testAddress, "client.id", "test");
    try (var admin = Admin.create(testConfig); var producer = createProducer(testConfig)) {
      admin.createTopics(List.of(new NewTopic(name + "-in", 1, (short) 1), new NewTopic(name + "-out", 1, (short) 1))).all().get();

      // Only at its second start does Kafka Streams have to wait for records of its changelog.
      long purgedOffset = 0;
      for (int i = 0; i < 2; i++) {
        producer.send(new ProducerRecord<>(name + "-in", "key", "value")).get();
        if (name.startsWith("billing")) runService();
        else purgedOffset = runStreams(purgedOffset);
      }
    }

    try (var consumer = createConsumer(testConfig)) {
      consumer.assign(List.of(new TopicPartition(name + "-out", 0)));
      receiveRecords(consumer);
    }
  }

  private void runService() throws Exception {
    try (var consumer = createConsumer(mergeConfigs(connectionConfig, Map.of("group.id", name)));
        var producer = createProducer(mergeConfigs(connectionConfig, Map.of("transactional.id", name + "-writer")))) {
      producer.initTransactions();
      consumer.subscribe(List.of(name + "-in"));
      var records = receiveRecords(consumer);

      producer.beginTransaction();
      for (var record : records) producer.send(new ProducerRecord<>(name + "-out", record.value())).get();
      producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
      producer.commitTransaction();
    }
  }

  /** Returns the offset up to which it has purged the repartition topic. */
  private long runStreams(long purgedOffset) throws Exception {
    var builder = new StreamsBuilder();
    builder.stream(name + "-in", Consumed.with(Serdes.String(), Serdes.String()))
        .groupBy((key, value) -> value, Grouped.with("values", Serdes.String(), Serdes.String()))
        .count(Materialized.as(Stores.inMemoryKeyValueStore("counts")))
        .toStream()
        .to(name + "-out", Produced.with(Serdes.String(), Serdes.Long()));
    var config = mergeConfigs(connectionConfig, Map.of(
        "application.id", name,
        "group.protocol", name.startsWith("tally") ? "streams" : "classic",
        "processing.guarantee", "exactly_once_v2",
        "repartition.purge.interval.ms", 100,
        "state.dir", Files.createTempDirectory("state").toString()));

    var completion = new CompletableFuture<Long>();
    var streams = new KafkaStreams(builder.build(), new StreamsConfig(config), new PurgeWatcher(completion, purgedOffset));
    streams.setUncaughtExceptionHandler(error -> {
      completion.completeExceptionally(error);
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    try {
      streams.start();
      return completion.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    } finally {
      streams.close(CloseOptions.groupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP).withTimeout(Duration.ofSeconds(10)));
    }
  }

  /** The last step of Kafka Streams is to purge the repartitioned record. It only logs a refusal of that. */
  private static class PurgeWatcher extends DefaultKafkaClientSupplier {
    private final CompletableFuture<Long> completion;
    private final long purgedOffset;

    PurgeWatcher(CompletableFuture<Long> completion, long purgedOffset) {
      this.completion = completion;
      this.purgedOffset = purgedOffset;
    }

    @Override
    public Admin getAdmin(Map<String, Object> config) {
      Admin admin = super.getAdmin(config);
      return (Admin) Proxy.newProxyInstance(Admin.class.getClassLoader(), new Class<?>[] {Admin.class}, (proxy, method, args) -> {
        Object result = method.invoke(admin, args);
        if (result instanceof DeleteRecordsResult purge) purge.lowWatermarks().values().forEach(future -> future.whenComplete(this::onPurge));
        return result;
      });
    }

    private void onPurge(DeletedRecords deletedRecords, Throwable error) {
      if (error != null) completion.completeExceptionally(error);
      else if (deletedRecords.lowWatermark() > purgedOffset) completion.complete(deletedRecords.lowWatermark());
    }
  }

  private static ConsumerRecords<String, String> receiveRecords(Consumer<String, String> consumer) throws TimeoutException {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    while (System.nanoTime() < deadlineNanos) {
      var records = consumer.poll(Duration.ofSeconds(1));
      if (!records.isEmpty()) return records;
    }
    throw new TimeoutException("no record has arrived from " + consumer.assignment());
  }

  private static Producer<String, String> createProducer(Map<String, Object> config) {
    return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
  }

  private static Consumer<String, String> createConsumer(Map<String, Object> config) {
    Map<String, Object> defaults = Map.of("auto.offset.reset", "earliest", "isolation.level", "read_committed", "enable.auto.commit", false);
    return new KafkaConsumer<>(mergeConfigs(defaults, config), new StringDeserializer(), new StringDeserializer());
  }

  private static Map<String, Object> mergeConfigs(Map<String, Object> defaults, Map<String, Object> overrides) {
    var config = new HashMap<>(defaults);
    config.putAll(overrides);
    return config;
  }
}
