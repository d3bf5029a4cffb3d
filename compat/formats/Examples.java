import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.kstream.SessionWindowedSerializer;
import org.apache.kafka.streams.kstream.TimeWindowedSerializer;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.kstream.internals.TimeWindow;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.ListenerExecutionFailedException;

/** Fills topics of the broker in the argument. Prints `TOPIC KEY-FORMAT VALUE-FORMAT` for each of them. */
public class Examples {
  static final int COUNT = 200;
  static final long START_MS = 1_767_225_600_000L;
  static Map<String, Object> configs;

  public static void main(String[] args) throws Exception {
    configs = Map.of("bootstrap.servers", args[0]);
    fill("balances long double", new LongSerializer(), i -> i + 1L, new DoubleSerializer(), i -> i * 12.25 - 100);
    fill("stock integer short", new IntegerSerializer(), i -> i + 1, new ShortSerializer(), i -> (short) (i * 7 - 50));
    fill("tickets uuid long", new UUIDSerializer(), i -> UUID.nameUUIDFromBytes(new byte[] {(byte) i}),
        new LongSerializer(), i -> Long.MAX_VALUE - i);
    fill("clicks-per-minute time-window:text long", new TimeWindowedSerializer<>(new StringSerializer()),
        i -> new Windowed<>("page-" + i % 5, new TimeWindow(minute(i / 5), minute(i / 5 + 1))), new LongSerializer(), i -> i * 3L);
    fill("visits session-window:long long", new SessionWindowedSerializer<>(new LongSerializer()),
        i -> new Windowed<>(i + 1L, new SessionWindow(minute(i), minute(i) + i * 1500L)), new LongSerializer(), i -> i % 9 + 1L);
    deadLetter();
  }

  static long minute(int index) {
    return START_MS + index * 60_000L;
  }

  static <K, V> void fill(String line, Serializer<K> keys, IntFunction<K> key, Serializer<V> values, IntFunction<V> value)
      throws Exception {
    try (KafkaProducer<K, V> producer = new KafkaProducer<>(configs, keys, values)) {
      List<Future<?>> sent = new ArrayList<>();
      for (int i = 0; i < COUNT; i++) sent.add(producer.send(new ProducerRecord<>(line.split(" ")[0], key.apply(i), value.apply(i))));
      for (var one : sent) one.get();
    }
    System.out.println(line);
  }

  /** The original record is offset 4711 of payments-0, with the timestamp START_MS. */
  static void deadLetter() {
    var factory = new DefaultKafkaProducerFactory<>(configs, new StringSerializer(), new StringSerializer());
    var failed = new ConsumerRecord<>("payments", 0, 4711, START_MS, TimestampType.CREATE_TIME, -1, -1, "customer-7",
        "{\"amount\":-5}", new RecordHeaders(), Optional.empty());
    var cause = new IllegalArgumentException("The amount is negative");
    new DeadLetterPublishingRecoverer(new KafkaTemplate<>(factory))
        .accept(failed, new ListenerExecutionFailedException("Listener failed", "billing", cause));
    factory.destroy();
    System.out.println("payments-dlt text json");
  }
}
