import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/** Starts a consumer for each line NAME STYLE PROTOCOL of its input. The consumer prints NAME and hangs at the value `poison`. */
public final class Hanging {
    private static final Duration POLL_TIME = Duration.ofSeconds(1);

    private static void process(ConsumerRecord<String, String> record) {
        if (!record.value().equals("poison")) return;

        System.out.println(record.topic());
        while (true) LockSupport.park();
    }

    private static void consume(Map<String, Object> settings, String name, String protocol, boolean commitsEachRecord) {
        settings.putAll(Map.of(
                "group.protocol", protocol, "auto.offset.reset", "earliest", "enable.auto.commit", !commitsEachRecord));
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));

        while (true) {
            for (var record : consumer.poll(POLL_TIME)) {
                process(record);
                var partition = new TopicPartition(name, record.partition());
                if (commitsEachRecord)
                    consumer.commitSync(Map.of(partition, new OffsetAndMetadata(record.offset() + 1)));
            }
        }
    }

    private static void share(Map<String, Object> settings, String name, boolean acceptsEachRecord) {
        settings.put("share.acknowledgement.mode", acceptsEachRecord ? "explicit" : "implicit");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of(name));

        while (true) {
            for (var record : consumer.poll(POLL_TIME)) {
                process(record);
                if (!acceptsEachRecord) continue;

                consumer.acknowledge(record);
                consumer.commitSync();
            }
        }
    }

    private static void run(String name, String style, String protocol) {
        Map<String, Object> settings = new HashMap<>(
                Map.of("bootstrap.servers", System.getenv("BOOTSTRAP"), "group.id", name, "client.id", name));
        if (protocol.equals("share")) share(settings, name, style.equals("each"));
        else consume(settings, name, protocol, style.equals("each"));
    }

    public static void main(String[] none) throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] words = line.split(" ");
            new Thread(() -> run(words[0], words[1], words[2])).start();
        }
        System.exit(0);
    }
}
