import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

/** A later batch overtakes the refused first one (KAFKA-15591). ../worst-case/client.ts describes the input and the output. */
public class Harms {
  private static final int TOPIC_COUNT = 5;

  static void sendToNewTopics(String name, boolean isCareless, String bootstrap) throws Exception {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", bootstrap,
        "linger.ms", 0,
        "batch.size", 0,
        "request.timeout.ms", 4000,
        "delivery.timeout.ms", isCareless ? 5000 : 60_000,
        "max.in.flight.requests.per.connection", isCareless ? 5 : 1);

    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < TOPIC_COUNT; i++) {
        List<Future<RecordMetadata>> results = new ArrayList<>();
        for (int j = 0; j < 3; j++) results.add(producer.send(new ProducerRecord<>(name + "-" + i, "order " + j)));
        for (var result : results) result.get();
      }
    }
  }

  public static void main(String[] args) {
    var input = new Scanner(System.in);
    while (input.hasNextLine()) {
      String[] words = input.nextLine().split(" ");
      try {
        sendToNewTopics(words[2], words[1].equals("careless"), words[words.length - 1]);
        System.out.println(words[2] + " ok");
      } catch (Exception error) {
        System.out.println(words[2] + " " + error);
      }
    }
  }
}
