import io.cloudevents.CloudEvent;
import io.cloudevents.core.builder.CloudEventBuilder;
import io.cloudevents.kafka.CloudEventDeserializer;
import io.cloudevents.kafka.CloudEventSerializer;
import io.debezium.data.Envelope;
import io.debezium.time.ZonedTimestamp;
import io.debezium.transforms.ExtractNewRecordState;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.sink.SinkRecord;

/** `Events write|check BROKER` writes the changes of a table and CloudEvents, or consumes their masked copies. */
public class Events {
    static final String TABLE = "shop.orders";
    static final String PHONE = "+49 171 5550100";
    static final List<String> MODES = List.of("binary", "structured");
    static final JsonConverter CONVERTER = Envelopes.createConverter("BASE64");

    static final Schema KEY = SchemaBuilder.struct()
            .name(TABLE + ".Key")
            .field("id", Schema.INT32_SCHEMA)
            .build();
    static final Schema ROW = SchemaBuilder.struct()
            .name(TABLE + ".Value")
            .optional()
            .field("id", Schema.INT32_SCHEMA)
            .field("phone", Schema.STRING_SCHEMA)
            .field("at", ZonedTimestamp.schema())
            .build();
    static final Schema SOURCE = SchemaBuilder.struct()
            .name("io.debezium.connector.postgresql.Source")
            .field("table", Schema.STRING_SCHEMA)
            .build();

    public static void main(String[] args) throws Exception {
        Map<String, Object> config = Map.of("bootstrap.servers", args[1], "auto.offset.reset", "earliest");
        if (args[0].equals("write")) {
            writeChanges(config);
            for (String mode : MODES) {
                writeEvent(config, mode);
            }
            return;
        }

        checkChanges(config);
        for (String mode : MODES) {
            CloudEvent event = read(config, mode, new CloudEventDeserializer(), 1)
                    .getFirst()
                    .value();
            String text = event.getType() + " " + event.getSubject() + " "
                    + new String(event.getData().toBytes());
            Envelopes.require(text.equals("shop.ordered null {\"id\":7}"), "the event is " + text);
        }
    }

    /** Inserts two rows, updates both, and deletes the first. */
    static void writeChanges(Map<String, Object> config) throws Exception {
        Envelope envelope = Envelope.defineSchema()
                .withName(TABLE + ".Envelope")
                .withRecord(ROW)
                .withSource(SOURCE)
                .build();
        Struct source = new Struct(SOURCE).put("table", "orders");

        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            for (int id = 1; id <= 2; id++) {
                Struct row = new Struct(ROW).put("id", id).put("phone", PHONE).put("at", "2026-01-31T12:00:00Z");
                var values = new ArrayList<>(List.of(
                        envelope.create(row, source, Instant.now()), envelope.update(row, row, source, Instant.now())));
                if (id == 1) {
                    values.add(envelope.delete(row, source, Instant.now()));
                    values.add(null);
                }

                byte[] key = CONVERTER.fromConnectData(TABLE, KEY, new Struct(KEY).put("id", id));
                for (Struct value : values) {
                    byte[] bytes = value == null ? null : CONVERTER.fromConnectData(TABLE, value.schema(), value);
                    producer.send(new ProducerRecord<>(TABLE, key, bytes)).get();
                }
            }
        }
    }

    static void checkChanges(Map<String, Object> config) {
        var rowByKey = new HashMap<Object, Struct>();
        var operations = new StringBuilder();

        try (var unwrap = new ExtractNewRecordState<SinkRecord>()) {
            unwrap.configure(
                    Map.of("delete.tombstone.handling.mode", "rewrite-with-tombstone", "add.fields", "op,table"));
            for (var record : read(config, TABLE, new ByteArrayDeserializer(), 6)) {
                SchemaAndValue key = CONVERTER.toConnectData(TABLE, record.key());
                SchemaAndValue value = CONVERTER.toConnectData(TABLE, record.value());
                Object id = ((Struct) key.value()).get("id");
                Struct row = (Struct) unwrap.apply(
                                new SinkRecord(TABLE, 0, key.schema(), key.value(), value.schema(), value.value(), 0))
                        .value();
                if (row == null) {
                    Envelopes.require(rowByKey.remove(id) != null, "the tombstone deletes nothing");
                    continue;
                }

                boolean isRight = id.equals(row.get("id"))
                        && row.get("phone").equals("")
                        && row.get("__table").equals("orders");
                Envelopes.require(isRight && !List.of(1, 2).contains(id), "the key " + id + " has " + row);
                operations.append(row.get("__op"));
                rowByKey.put(id, row);
            }
        }
        Envelopes.require(
                operations.toString().equals("cudcu") && rowByKey.size() == 1, operations + " has left " + rowByKey);
    }

    static void writeEvent(Map<String, Object> config, String mode) throws Exception {
        var serializer = new CloudEventSerializer();
        serializer.configure(
                Map.of(
                        CloudEventSerializer.ENCODING_CONFIG,
                        mode.toUpperCase(),
                        CloudEventSerializer.EVENT_FORMAT_CONFIG,
                        "application/cloudevents+json"),
                false);
        byte[] data = ("{\"id\":7,\"phone\":\"" + PHONE + "\"}").getBytes();
        CloudEvent event = CloudEventBuilder.v1()
                .withId("1")
                .withSource(URI.create("/shop"))
                .withType("shop.ordered")
                .withSubject(PHONE)
                .withData("application/json", data)
                .build();

        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), serializer)) {
            producer.send(new ProducerRecord<>(mode, event)).get();
        }
    }

    static <V> List<ConsumerRecord<byte[], V>> read(
            Map<String, Object> config, String topic, Deserializer<V> deserializer, int count) {
        var records = new ArrayList<ConsumerRecord<byte[], V>>();
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), deserializer)) {
            consumer.assign(List.of(new TopicPartition(topic, 0)));
            while (records.size() < count) {
                consumer.poll(Duration.ofSeconds(1)).forEach(records::add);
            }
        }
        return records;
    }
}
