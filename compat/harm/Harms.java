import java.util.*;
import java.util.concurrent.Future;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.serialization.StringSerializer;

/** A later batch overtakes the refused first one (KAFKA-15591). ../worst-case/client.ts describes the input and the output. */
public class Harms {
  static void sendToNewTopic(String name, boolean isCareless, String bootstrap) throws Exception {
    Map<String, Object> settings = Map.of(
        "bootstrap.servers", bootstrap,
        "linger.ms", 0,
        "batch.size", 0,
        "request.timeout.ms", 4000,
        "delivery.timeout.ms", isCareless ? 5000 : 60_000,
        "max.in.flight.requests.per.connection", isCareless ? 5 : 1);

    try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      List<Future<RecordMetadata>> results = new ArrayList<>();
      for (int i = 0; i < 2; i++) results.add(producer.send(new ProducerRecord<>(name, "order " + i)));
      for (var result : results) result.get();
    }
  }

  public static void main(String[] args) {
    var input = new Scanner(System.in);
    while (input.hasNextLine()) {
      String[] words = input.nextLine().split(" ");
      try {
        sendToNewTopic(words[2], words[1].equals("careless"), words[3]);
        System.out.println(words[2] + " ok");
      } catch (Exception error) {
        System.out.println(words[2] + " " + error);
      }
    }
  }
}
