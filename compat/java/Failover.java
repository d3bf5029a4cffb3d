import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Apache Kafka's client with defaults: idempotent, with acks=all. */
public final class Failover {
    private static final String BOOTSTRAP = System.getenv("BOOTSTRAP");
    private static final String TOPIC = System.getenv("TOPIC");
    private static final int KEYS = 24;
    private static final long INTERVAL_MS = 20;
    private static final long COMMIT_EVERY_MS = 250;
    private static final int TRANSACTION_RECORDS = 24;
    private static final int ABORT_EVERY = 4;

    private static String quoted(Object text) {
        StringBuilder quoted = new StringBuilder("\"");
        for (char one : String.valueOf(text).toCharArray()) {
            if (one == '"' || one == '\\') quoted.append('\\');
            quoted.append(one < ' ' ? ' ' : one);
        }
        return quoted.append('"').toString();
    }

    /** Prints an event. `line` has its fields. */
    private static void say(String op, String line, Exception error) {
        String why = error == null ? "" : ",\"error\":" + quoted(error);
        System.out.println("{\"op\":\"" + op + "\"," + line + why + ",\"ms\":" + System.currentTimeMillis() + "}");
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.put("bootstrap.servers", BOOTSTRAP);
        settings.put("max.in.flight.requests.per.connection", System.getenv("IN_FLIGHT"));
        return new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
    }

    private static void send(KafkaProducer<String, String> producer, int n) {
        String key = "key-" + n % KEYS;
        String what = "\"key\":" + quoted(key) + ",\"value\":\"" + n + "\",\"sentMs\":" + System.currentTimeMillis();
        producer.send(new ProducerRecord<>(TOPIC, key, String.valueOf(n)), (place, error) ->
            say("write", error == null ? what + ",\"partition\":" + place.partition() + ",\"offset\":" + place.offset() : what, error));
    }

    private static void write(CountDownLatch stopped) throws InterruptedException {
        try (KafkaProducer<String, String> producer = producer(Map.of())) {
            long begun = System.currentTimeMillis();
            for (int n = 0; !stopped.await(begun + n * INTERVAL_MS - System.currentTimeMillis(), TimeUnit.MILLISECONDS); n++) send(producer, n);
        }
    }

    /** Returns whether the transaction has ended without an error. */
    private static boolean transaction(KafkaProducer<String, String> producer, int number) throws InterruptedException {
        int first = number * TRANSACTION_RECORDS;
        boolean commits = false;
        KafkaException failure = null;
        try {
            producer.beginTransaction();
            for (int n = first; n < first + TRANSACTION_RECORDS; n++) {
                send(producer, n);
                Thread.sleep(INTERVAL_MS);
            }
            producer.flush();
            commits = (number + 1) % ABORT_EVERY != 0;
            if (commits) producer.commitTransaction();
            else producer.abortTransaction();
        } catch (KafkaException error) {
            failure = error;
        }
        say("transaction", "\"first\":" + first + ",\"count\":" + TRANSACTION_RECORDS + ",\"commits\":" + commits, failure);
        return failure == null;
    }

    private static void transact(CountDownLatch stopped) throws InterruptedException {
        for (int number = 0; ; ) {
            try (KafkaProducer<String, String> producer = producer(Map.of("transactional.id", TOPIC))) {
                producer.initTransactions();
                while (transaction(producer, number++)) if (stopped.getCount() == 0) return;
            } catch (KafkaException error) {
                say("error", "\"by\":\"writer\"", error);
            }
        }
    }

    private static void read(CountDownLatch stopped) {
        Map<String, Object> settings = Map.of("bootstrap.servers", BOOTSTRAP, "group.id", System.getenv("GROUP"), "auto.offset.reset", "earliest", "enable.auto.commit", "false");
        try (KafkaConsumer<String, String> consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(TOPIC));
            Map<TopicPartition, OffsetAndMetadata> next = new HashMap<>();
            long committed = 0;
            for (boolean last = false; !last; ) {
                last = stopped.getCount() == 0;
                try {
                    for (ConsumerRecord<String, String> one : consumer.poll(Duration.ofMillis(100))) {
                        say("read", "\"key\":" + quoted(one.key()) + ",\"value\":" + quoted(one.value()) + ",\"partition\":" + one.partition() + ",\"offset\":" + one.offset(), null);
                        next.put(new TopicPartition(TOPIC, one.partition()), new OffsetAndMetadata(one.offset() + 1));
                    }
                } catch (KafkaException error) {
                    say("error", "\"by\":\"reader\"", error);
                }
                if (next.isEmpty() || !last && System.currentTimeMillis() - committed < COMMIT_EVERY_MS) continue;
                String offsets = next.entrySet().stream().map(one -> "\"" + one.getKey().partition() + "\":" + one.getValue().offset()).collect(Collectors.joining(","));
                try {
                    consumer.commitSync(next);
                    say("commit", "\"offsets\":{" + offsets + "}", null);
                    next.clear();
                } catch (KafkaException error) {
                    say("commit", "\"offsets\":{" + offsets + "}", error);
                }
                committed = System.currentTimeMillis();
            }
        }
    }

    private interface Role {
        void play() throws InterruptedException;
    }

    public static void main(String[] roles) throws InterruptedException {
        CountDownLatch writingStopped = new CountDownLatch(1);
        CountDownLatch allStopped = new CountDownLatch(1);
        List<Thread> threads = new ArrayList<>();
        for (String role : roles) {
            Role played = switch (role) {
                case "write" -> () -> write(writingStopped);
                case "transact" -> () -> transact(writingStopped);
                default -> () -> read(allStopped);
            };
            Thread thread = new Thread(() -> {
                try {
                    played.play();
                    say("end", "\"by\":\"" + (role.equals("read") ? "reader" : "writer") + "\"", null);
                } catch (InterruptedException error) {
                    throw new IllegalStateException(error);
                }
            });
            threads.add(thread);
            thread.start();
        }
        Scanner input = new Scanner(System.in);
        while (input.hasNextLine()) {
            input.nextLine();
            writingStopped.countDown();
        }
        writingStopped.countDown();
        allStopped.countDown();
        for (Thread thread : threads) thread.join();
    }
}
