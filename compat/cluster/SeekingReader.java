import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/** BOOTSTRAP TOPIC OFFSET: seeks to this offset of partition 0, and prints the offset of the first record that it gets. */
public final class SeekingReader {
    public static void main(String[] args) {
        Map<String, Object> configs = Map.of(
            "bootstrap.servers", args[0], "auto.offset.reset", "earliest",
            "key.deserializer", ByteArrayDeserializer.class, "value.deserializer", ByteArrayDeserializer.class);
        try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(configs)) {
            TopicPartition partition = new TopicPartition(args[1], 0);
            consumer.assign(List.of(partition));
            consumer.seek(partition, Long.parseLong(args[2]));

            var records = consumer.poll(Duration.ofSeconds(30)).records(partition);
            System.out.println("after a seek to " + args[2] + ", the consumer reads " + (records.isEmpty() ? "nothing" : records.get(0).offset()));
        }
    }
}
