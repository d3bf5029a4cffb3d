import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Healthy consumers with Apache Kafka's client. `healthy.ts` describes the arguments. */
public final class Consumers {
    private static void consume(String bootstrap, String name, long workMs, String style) throws InterruptedException {
        Map<String, Object> settings = new HashMap<>(
                Map.of("bootstrap.servers", bootstrap, "group.id", name, "auto.offset.reset", "earliest", "max.poll.records", 100));
        if (style.equals("new-protocol")) settings.put("group.protocol", "consumer");
        KafkaProducer<String, String> producer = null;
        if (style.equals("transactions")) {
            settings.put("enable.auto.commit", false);
            Map<String, Object> own = Map.of("bootstrap.servers", bootstrap, "transactional.id", UUID.randomUUID().toString());
            producer = new KafkaProducer<>(own, new StringSerializer(), new StringSerializer());
            producer.initTransactions();
        }
        KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        if (style.equals("assign"))
            consumer.assign(consumer.partitionsFor(name).stream().map(one -> new TopicPartition(name, one.partition())).toList());
        else consumer.subscribe(List.of(name));
        while (true) {
            ConsumerRecords<String, String> records = consumer.poll(Duration.ofSeconds(1));
            for (int done = 0; done < records.count(); done++) {
                Thread.sleep(workMs);
                System.out.println(name);
            }
            if (producer == null || records.isEmpty()) continue;
            producer.beginTransaction();
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            producer.commitTransaction();
        }
    }

    public static void main(String[] args) {
        for (String one : List.of(args).subList(1, args.length)) {
            String[] parts = one.split(":");
            new Thread(() -> {
                try {
                    consume(args[0], parts[0], Long.parseLong(parts[1]), parts[2]);
                } catch (InterruptedException | RuntimeException error) {
                    error.printStackTrace();
                    System.exit(1);
                }
            }).start();
        }
    }
}
