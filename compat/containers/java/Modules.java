// The Kafka modules of Testcontainers for Java, with the image declared as a substitute.
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.kafka.ConfluentKafkaContainer;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

public class Modules {
  public static void main(String[] args) {
    DockerImageName image = DockerImageName.parse(args[0]);
    DockerImageName apacheImage = DockerImageName.parse(args[args.length - 1]);
    run("KafkaContainer", () -> {
      try (KafkaContainer kafka = new KafkaContainer(apacheImage.asCompatibleSubstituteFor("apache/kafka"))) {
        kafka.start();
        return exchange(kafka.getBootstrapServers());
      }
    });
    run("ConfluentKafkaContainer", () -> {
      try (ConfluentKafkaContainer kafka = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"))) {
        kafka.start();
        return exchange(kafka.getBootstrapServers());
      }
    });
    run("ConfluentKafkaContainer with node id 5", () -> {
      try (ConfluentKafkaContainer kafka = new ConfluentKafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"))) {
        kafka.withEnv("KAFKA_NODE_ID", "5").withEnv("KAFKA_CONTROLLER_QUORUM_VOTERS", "5@localhost:9094").start();
        return exchange(kafka.getBootstrapServers());
      }
    });
    run("older KafkaContainer with KRaft and broker id 5", () -> {
      var kafka = new org.testcontainers.containers.KafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"));
      try (kafka) {
        kafka.withKraft().withEnv("KAFKA_BROKER_ID", "5").start();
        return exchange(kafka.getBootstrapServers());
      }
    });
    for (boolean kraft : new boolean[] {true, false}) {
      run(kraft ? "older KafkaContainer with KRaft" : "older KafkaContainer with ZooKeeper", () -> {
        var kafka = new org.testcontainers.containers.KafkaContainer(image.asCompatibleSubstituteFor("confluentinc/cp-kafka"));
        try (kafka) {
          if (kraft) kafka.withKraft();
          kafka.start();
          return exchange(kafka.getBootstrapServers());
        }
      });
    }

    String secondImage = System.getenv("SECOND_IMAGE");
    if (secondImage != null) run("a second container", () -> {
      try (var kafka = new KafkaContainer(apacheImage); var second = new GenericContainer<>(secondImage)) {
        kafka.start();
        second.waitingFor(Wait.forLogMessage("ready\n", 1)).start();
        var result = second.execInContainer("sh", "-c", "printf " + exchange(kafka.getBootstrapServers()) + "; exit 3");
        return result.getExitCode() == 3 ? result.getStdout() : result.toString();
      }
    });
    System.exit(0);
  }

  static void run(String name, Callable<String> test) {
    try {
      String read = test.call();
      System.out.println(read.equals("hello") ? "ok " + name : "FAIL " + name + ": read " + read);
    } catch (Throwable error) {
      System.out.println("FAIL " + name + ": " + error);
    }
  }

  static String exchange(String servers) throws Exception {
    String text = StringSerializer.class.getName();
    Map<String, Object> writes = Map.of("bootstrap.servers", servers, "key.serializer", text, "value.serializer", text);
    try (KafkaProducer<String, String> producer = new KafkaProducer<>(writes)) {
      producer.send(new ProducerRecord<>("greetings", "hello")).get();
    }
    String read = StringDeserializer.class.getName();
    Map<String, Object> reads = Map.of("bootstrap.servers", servers, "group.id", "modules", "auto.offset.reset", "earliest",
      "key.deserializer", read, "value.deserializer", read);
    try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(reads)) {
      consumer.subscribe(List.of("greetings"));
      long end = System.nanoTime() + Duration.ofSeconds(30).toNanos();
      while (System.nanoTime() < end)
        for (var record : consumer.poll(Duration.ofMillis(500))) return record.value();
    }
    return "nothing";
  }
}
