import java.time.Duration;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.*;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.*;

/** The programs of the Java client. client.ts describes the input and the output. */
public record Races(Admin admin, String name, boolean isCareless, String acks) {
  static final Duration PATIENCE = Duration.ofSeconds(60);
  static volatile String bootstrap;

  void configAfterChange() throws Exception {
    createTopic(1);
    var topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
    Callable<String> policy = () -> admin.describeConfigs(List.of(topic)).all().get().get(topic).get("cleanup.policy").value();
    await("the first policy", "delete", policy);
    var change = new AlterConfigOp(new ConfigEntry("cleanup.policy", "compact"), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(topic, List.of(change))).all().get();
    expect("the policy", "compact", policy);
  }

  void endAfterCommit() throws Exception {
    var partitions = createTopic(1);
    try (var producer = producer(Map.of("transactional.id", name));
        var consumer = consumer(Map.of("isolation.level", "read_committed"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>(name, "a"));
      producer.commitTransaction();
      expect("the end", 2L, () -> consumer.endOffsets(partitions).get(partitions.get(0)));
    }
  }

  void endAfterAcks1() throws Exception {
    var partitions = createTopic(1);
    try (var producer = producer(Map.of("acks", "1")); var consumer = consumer(Map.of())) {
      producer.send(new ProducerRecord<>(name, "a")).get();
      expect("the end", 1L, () -> consumer.endOffsets(partitions).get(partitions.get(0)));
    }
  }

  void onePoll(String protocol) throws Exception {
    var partitions = createTopic(3);
    try (var producer = producer(Map.of("acks", acks));
        var consumer = consumer(Map.of("group.id", name, "group.protocol", protocol, "auto.offset.reset", "earliest"))) {
      for (var partition : partitions) producer.send(new ProducerRecord<>(name, partition.partition(), null, "a")).get();
      consumer.subscribe(List.of(name));
      var seen = new HashSet<TopicPartition>();
      expect("the number of partitions", 3, () -> {
        seen.addAll(consumer.poll(PATIENCE).partitions());
        return seen.size();
      });
    }
  }

  void listAfterCreation() throws Exception {
    createTopic(1);
    expect("being listed", true, () -> admin.listTopics().names().get().contains(name));
  }

  void countAfterNewPartitions() throws Exception {
    createTopic(1);
    Callable<Integer> count = () -> admin.describeTopics(List.of(name)).allTopicNames().get().get(name).partitions().size();
    await("the first count", 1, count);
    admin.createPartitions(Map.of(name, NewPartitions.increaseTo(3))).all().get();
    expect("the count", 3, count);
  }

  void sendAfterAssignment() throws Exception {
    var partition = createTopic(1).get(0);
    var assigned = new CountDownLatch(1);
    try (var producer = producer(Map.of("acks", acks));
        var consumer = consumer(Map.of("group.id", name, "auto.offset.reset", isCareless ? "latest" : "earliest"))) {
      consumer.subscribe(List.of(name), new ConsumerRebalanceListener() {
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}

        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
          if (!partitions.isEmpty()) assigned.countDown();
        }
      });
      var listener = new FutureTask<>(() -> {
        int count = 0;
        while (consumer.assignment().isEmpty() || consumer.position(partition) == 0) count += consumer.poll(Duration.ofMillis(200)).count();
        return count;
      });
      new Thread(listener).start();
      assigned.await();
      producer.send(new ProducerRecord<>(name, "a")).get();
      check("the number of records", 1, listener.get());
    }
  }

  void sendAfterSeek() throws Exception {
    var partitions = createTopic(1);
    try (var producer = producer(Map.of("acks", acks)); var consumer = consumer(Map.of("client.id", name + "-reader"))) {
      await("the count", 1, () -> consumer.partitionsFor(name).size());
      consumer.assign(partitions);
      // The consumer looks up the end only when it needs its position.
      consumer.seekToEnd(partitions);
      if (!isCareless) consumer.position(partitions.get(0));
      producer.send(new ProducerRecord<>(name, "a")).get();
      check("the position", 0L, consumer.position(partitions.get(0)));
    }
  }

  void run(String program) throws Exception {
    switch (program) {
      case "config-after-change" -> configAfterChange();
      case "end-after-commit" -> endAfterCommit();
      case "end-after-acks-1" -> endAfterAcks1();
      case "one-poll" -> onePoll("classic");
      case "one-poll-new-protocol" -> onePoll("consumer");
      case "list-after-creation" -> listAfterCreation();
      case "count-after-new-partitions" -> countAfterNewPartitions();
      case "send-after-assignment" -> sendAfterAssignment();
      case "send-after-seek" -> sendAfterSeek();
      default -> throw new IllegalArgumentException("there is no program " + program);
    }
  }

  /** The careless program asks once. Its twin asks until it gets the value. */
  <T> void expect(String what, T wanted, Callable<T> ask) throws Exception {
    if (isCareless) check(what, wanted, ask.call());
    else await(what, wanted, ask);
  }

  static <T> void check(String what, T wanted, T value) {
    if (!wanted.equals(value)) throw new AssertionError(what + " is " + value);
  }

  static <T> void await(String what, T wanted, Callable<T> ask) throws Exception {
    for (long deadline = System.nanoTime() + PATIENCE.toNanos(); ; Thread.sleep(100)) {
      try {
        check(what, wanted, ask.call());
        return;
      } catch (AssertionError | ExecutionException error) {
        if (System.nanoTime() > deadline) throw error;
      }
    }
  }

  List<TopicPartition> createTopic(int partitions) throws Exception {
    admin.createTopics(List.of(new NewTopic(name, Optional.of(partitions), Optional.empty()))).all().get();
    var created = IntStream.range(0, partitions).mapToObj(index -> new TopicPartition(name, index)).toList();
    // Otherwise another race comes first: the leaders of a new topic drop records with acks=0.
    if (acks.equals("0")) try (var consumer = consumer(Map.of())) { consumer.endOffsets(created); }
    return created;
  }

  KafkaProducer<String, String> producer(Map<String, Object> more) {
    return new KafkaProducer<>(settings(name, more), new StringSerializer(), new StringSerializer());
  }

  KafkaConsumer<String, String> consumer(Map<String, Object> more) {
    return new KafkaConsumer<>(settings(name, more), new StringDeserializer(), new StringDeserializer());
  }

  static Map<String, Object> settings(String clientId, Map<String, Object> more) {
    var all = new HashMap<>(more);
    all.putIfAbsent("client.id", clientId);
    all.putAll(Map.of("bootstrap.servers", bootstrap, "metric.reporters", ""));
    return all;
  }

  static String resultOf(String program, String variant, String name, String acks) {
    try (var admin = Admin.create(settings(name, Map.of()))) {
      new Races(admin, name, variant.equals("careless"), acks).run(program);
      return "ok";
    } catch (Exception | AssertionError error) {
      return error.toString();
    }
  }

  public static void main(String[] arguments) {
    for (var input = new Scanner(System.in); input.hasNextLine(); ) {
      var words = input.nextLine().split(" ");
      bootstrap = words[3];
      new Thread(() -> System.out.println(words[2] + " " + resultOf(words[0], words[1], words[2], words[4]))).start();
    }
  }
}
