import io.debezium.data.Envelope;
import io.debezium.data.VariableScaleDecimal;
import io.debezium.data.geometry.Point;
import io.debezium.time.*;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.ByteArrayInputStream;
import java.math.*;
import java.time.*;
import java.util.*;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.xml.parsers.DocumentBuilderFactory;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.connect.data.*;
import org.apache.kafka.connect.data.Date;
import org.apache.kafka.connect.data.Time;
import org.apache.kafka.connect.data.Timestamp;
import org.apache.kafka.connect.json.JsonConverter;

/** `Envelopes write|check BROKER TOPIC COUNT SEED` writes random data with JsonConverter, or checks its masked copy. */
public class Envelopes {
  static final String SECRET = "Confidential";
  static final long DAY_MS = 86_400_000;
  static final List<String> SYMBOLS = List.of("new", "paid", "sent");
  /** A record with such a key is left out, because these types have no pseudonyms. */
  static final Pattern KEYLESS_TYPES = Pattern.compile("ZonedTime\"|Interval|Point");
  static final ObjectMapper JSON = new ObjectMapper();
  static final List<JsonConverter> CONVERTERS = List.of(createConverter("BASE64"), createConverter("NUMERIC"));
  /** The first constant that each type has got. */
  static final Map<String, Object> constantByType = new TreeMap<>();
  static Random random;

  record Source(Schema schema, Supplier<Object> values) {}

  public static void main(String[] args) throws Exception {
    Map<String, Object> config = Map.of("bootstrap.servers", args[1], "auto.offset.reset", "earliest");
    int count = Integer.parseInt(args[3]);
    random = new Random(Long.parseLong(args[4]));

    var records = new ArrayList<ProducerRecord<byte[], byte[]>>();
    for (int id = 0; id < count; id++) {
      Source key = pickSource(1);
      while (KEYLESS_TYPES.matcher(new String(CONVERTERS.get(0).fromConnectData("", key.schema, key.values.get()))).find()) key = pickSource(1);
      Struct value = createValue(id);
      JsonConverter converter = CONVERTERS.get(id % 2);
      byte[] keyBytes = converter.fromConnectData("", key.schema, key.values.get());
      records.add(new ProducerRecord<>(args[2], 0, keyBytes, converter.fromConnectData("", value.schema(), value)));
    }

    if (args[0].equals("write")) {
      try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
        for (var record : records) producer.send(record).get();
      }
      return;
    }

    try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition(args[2], 0)));
      for (int id = 0; id < count; ) {
        for (var copy : consumer.poll(Duration.ofSeconds(1))) {
          // A masked decimal has the default format. JsonConverter reads both, whichever it writes.
          checkEnvelope(CONVERTERS.getFirst(), records.get(id).key(), copy.key(), true);
          checkEnvelope(CONVERTERS.getFirst(), records.get(id).value(), copy.value(), false);
          id++;
        }
      }
    }
    require(constantByType.size() > 20, "only these types were checked: " + constantByType.keySet());
    System.out.println("constants for " + constantByType.size() + " types");
  }

  static JsonConverter createConverter(String decimalFormat) {
    var converter = new JsonConverter();
    converter.configure(Map.of("decimal.format", decimalFormat, "replace.null.with.default", "false"), false);
    return converter;
  }

  static Struct createValue(int id) {
    Source data = pickStruct(3);
    Schema schema = SchemaBuilder.struct().name("shop.orders.Value").optional().field("id", Schema.INT32_SCHEMA).field("data", data.schema).build();
    Struct row = new Struct(schema).put("id", id).put("data", data.values.get());
    if (random.nextBoolean()) return row;

    Source origin = pickStruct(0);
    Envelope envelope = Envelope.defineSchema().withName("shop.orders.Envelope").withRecord(schema).withSource(origin.schema).build();
    Instant time = Instant.ofEpochMilli(random.nextLong(2_000_000_000_000L));
    return envelope.update(random.nextBoolean() ? row : null, row, (Struct) origin.values.get(), time);
  }

  static Source pickStruct(int depth) {
    var builder = SchemaBuilder.struct();
    var fields = new LinkedHashMap<String, Source>();
    for (int i = random.nextInt(1, 8); i > 0; i--) fields.put("column " + i, pickSource(depth));
    fields.forEach((name, field) -> builder.field(name, field.schema));

    Schema schema = builder.build();
    return new Source(schema, () -> {
      var struct = new Struct(schema);
      fields.forEach((name, field) -> struct.put(name, field.values.get()));
      return struct;
    });
  }

  static Source pickSource(int depth) {
    if (depth == 0 || random.nextInt(3) > 0) return pickLeaf();
    if (random.nextInt(3) == 0) return pickStruct(depth - 1);

    Source item = pickSource(depth - 1);
    if (random.nextBoolean()) return vary(SchemaBuilder.array(item.schema), () -> Arrays.asList(item.values.get(), item.values.get()));
    Source key = random.nextBoolean() ? new Source(Schema.STRING_SCHEMA, () -> SECRET) : new Source(Schema.INT8_SCHEMA, () -> (byte) pickBits(8));
    return vary(SchemaBuilder.map(key.schema, item.schema), () -> Collections.singletonMap(key.values.get(), item.values.get()));
  }

  static Source pickLeaf() {
    int scale = random.nextInt(-2, 9);
    return switch (random.nextInt(25)) {
      case 0 -> vary(SchemaBuilder.int8(), () -> (byte) pickBits(8));
      case 1 -> vary(SchemaBuilder.int16(), () -> (short) pickBits(16));
      case 2 -> vary(SchemaBuilder.int32(), () -> (int) pickBits(32));
      case 3 -> vary(SchemaBuilder.int64(), () -> pickBits(64));
      case 4 -> vary(SchemaBuilder.float32(), () -> random.nextFloat() * (random.nextBoolean() ? Float.MAX_VALUE : -100));
      case 5 -> vary(SchemaBuilder.float64(), () -> random.nextDouble() * (random.nextBoolean() ? Double.MAX_VALUE : -100));
      case 6 -> vary(SchemaBuilder.bool(), () -> true);
      case 7 -> vary(SchemaBuilder.bytes(), () -> SECRET.substring(random.nextInt(12)).getBytes());
      case 8 -> vary(Decimal.builder(scale), () -> BigDecimal.valueOf(pickBits(random.nextInt(4, 65)), scale));
      case 9 -> vary(Date.builder(), () -> new java.util.Date(pickBetween(-719_162, 2_932_896) * DAY_MS));
      case 10 -> vary(Time.builder(), () -> new java.util.Date(pickBetween(0, DAY_MS - 1)));
      case 11 -> vary(Timestamp.builder(), () -> new java.util.Date(pickBetween(-DAY_MS, 2_932_896 * DAY_MS)));
      case 12 -> vary(MicroTime.builder(), () -> pickBetween(0, DAY_MS * 1000 - 1));
      case 13 -> vary(NanoTime.builder(), () -> pickBetween(0, DAY_MS * 1_000_000 - 1));
      case 14 -> vary(ZonedTimestamp.builder(), () -> ZonedTimestamp.toIsoString(pickTime(), null));
      case 15 -> vary(ZonedTime.builder(), () -> ZonedTime.toIsoString(pickTime().toOffsetTime(), null));
      case 16 -> vary(io.debezium.time.Year.builder(), () -> (int) pickBetween(1901, 2155));
      case 17 -> vary(io.debezium.data.Enum.builder(SYMBOLS), () -> SYMBOLS.get(random.nextInt(3)));
      case 18 -> vary(io.debezium.data.Uuid.builder(), () -> new UUID(random.nextLong(), random.nextLong()).toString());
      case 19 -> vary(io.debezium.data.Json.builder(), () -> random.nextBoolean() ? "true" : "[1, {\"note\": \"" + SECRET + "\"}]");
      case 20 -> vary(io.debezium.data.Xml.builder(), () -> "<note>" + SECRET + " &amp; more</note>");
      case 21 -> vary(Interval.builder(), () -> Interval.toIsoString(1, 2, random.nextInt(30), 4, 5, new BigDecimal("6.78")));
      case 22 -> new Source(VariableScaleDecimal.schema(), () -> VariableScaleDecimal.fromLogical(VariableScaleDecimal.schema(), BigDecimal.valueOf(pickBits(40), scale)));
      case 23 -> new Source(Point.builder().build(), () -> Point.createValue(Point.builder().build(), random.nextDouble(-180, 180), random.nextDouble(-90, 90)));
      default -> vary(SchemaBuilder.string(), () -> SECRET + random.nextInt());
    };
  }

  static Source vary(SchemaBuilder builder, Supplier<Object> values) {
    if (random.nextInt(3) == 0) builder.optional();
    if (random.nextInt(3) == 0) builder.defaultValue(values.get());
    if (random.nextInt(5) == 0) builder.doc(SECRET).parameter("example", SECRET);
    return new Source(builder.build(), () -> builder.isOptional() && random.nextInt(4) == 0 ? null : values.get());
  }

  static long pickBetween(long min, long max) {
    if (random.nextInt(6) > 0) return random.nextLong(min, max);
    return random.nextBoolean() ? min : max;
  }

  static long pickBits(int count) {
    return pickBetween(-1L << (count - 1), ~(-1L << (count - 1)));
  }

  static OffsetDateTime pickTime() {
    return Instant.ofEpochMilli(random.nextLong(2_000_000_000_000L)).atOffset(ZoneOffset.UTC);
  }

  static void checkEnvelope(JsonConverter converter, byte[] original, byte[] copy, boolean isKey) {
    try {
      require(!new String(copy).contains(SECRET), "a text is not masked");
      SchemaAndValue before = converter.toConnectData("", original);
      SchemaAndValue after = converter.toConnectData("", copy);
      ConnectSchema.validateValue(after.schema(), after.value());
      checkSchema(before.schema(), after.schema());
      if (isKey) checkPseudonym(after.schema(), after.value());
      else checkConstant(after.schema(), after.value(), true);

      // JsonConverter cuts off an integer that is too large, without an error. Floats are rounded.
      var rewritten = JSON.readTree(converter.fromConnectData("", after.schema(), after.value()));
      require(JSON.readTree(copy).equals((a, b) -> a.equals(b) || a.isNumber() && b.isNumber() && (a.isDouble() || b.isDouble()) ? 0 : 1, rewritten), "it is read as " + rewritten);
    } catch (Exception error) {
      throw new IllegalStateException(new String(original) + "\nbecame\n" + new String(copy), error);
    }
  }

  static void checkSchema(Schema before, Schema after) throws Exception {
    require(before.type() == after.type() && before.isOptional() == after.isOptional(), "another type");
    require(Objects.equals(before.name(), after.name()) && Objects.equals(before.version(), after.version()), "another name or version");
    checkPseudonym(after, after.defaultValue());

    if (before.type() == Schema.Type.STRUCT) {
      for (Field field : before.fields()) checkSchema(field.schema(), after.field(field.name()).schema());
    } else if (!before.type().isPrimitive()) {
      checkSchema(before.valueSchema(), after.valueSchema());
    }
  }

  /** `mustExist`: whether the value leads to an excepted field, or is the geometry that sinks parse. */
  static void checkConstant(Schema schema, Object value, boolean mustExist) throws Exception {
    require(mustExist || schema.isOptional() == (value == null), "an optional value is not null");
    if (value == null) return;
    requireValid(schema, value);

    if (value instanceof Struct struct) {
      for (Field field : schema.fields()) {
        if (!Set.of("id", "op").contains(field.name())) checkConstant(field.schema(), struct.getWithoutDefault(field.name()), Set.of("after", "wkb").contains(field.name()));
      }
    } else if (value instanceof List<?> || value instanceof Map<?, ?>) {
      require(value.equals(List.of()) || value.equals(Map.of()), "a list or map is not empty");
    } else if (!(value instanceof byte[] bytes && bytes.length == 21)) {
      Object constant = value instanceof BigDecimal decimal ? decimal.unscaledValue() : value;
      String type = schema.type() + " " + schema.name();
      require(Objects.deepEquals(constantByType.computeIfAbsent(type, name -> constant), constant), type + " has two constants");
    }
  }

  static void checkPseudonym(Schema schema, Object value) throws Exception {
    if (value == null) return;
    requireValid(schema, value);

    if (value instanceof Struct struct) {
      for (Field field : schema.fields()) checkPseudonym(field.schema(), struct.getWithoutDefault(field.name()));
    } else if (value instanceof List<?> || value instanceof Map<?, ?>) {
      for (Object item : value instanceof Map<?, ?> map ? map.values() : (List<?>) value) checkPseudonym(schema.valueSchema(), item);
    }
  }

  static void requireValid(Schema schema, Object value) throws Exception {
    String type = Objects.requireNonNullElse(schema.name(), schema.type().getName());
    require(isValid(type.substring(type.lastIndexOf('.') + 1), value), value + " is no valid " + type);
  }

  /** What sinks do with a value after JsonConverter has read it. */
  static boolean isValid(String type, Object after) throws Exception {
    String text = after.toString();
    return switch (type) {
      case "Decimal" -> ((BigDecimal) after).precision() <= 38;
      case "VariableScaleDecimal" -> Math.abs(VariableScaleDecimal.toLogical((Struct) after).getDecimalValue().orElseThrow().scale()) < 10;
      case "Date", "Timestamp" -> ((java.util.Date) after).toInstant().atOffset(ZoneOffset.UTC).getYear() <= 9999;
      case "MicroTime" -> LocalTime.ofNanoOfDay((Long) after * 1000) != null;
      case "NanoTime" -> LocalTime.ofNanoOfDay((Long) after) != null;
      case "ZonedTimestamp" -> OffsetDateTime.parse(text, ZonedTimestamp.FORMATTER) != null;
      case "ZonedTime" -> OffsetTime.parse(text, ZonedTime.FORMATTER) != null;
      case "Interval" -> Period.parse(text.split("T")[0]) != null && Duration.parse("PT" + text.split("T")[1]) != null;
      case "Year" -> (Integer) after >= 1901 && (Integer) after <= 2155;
      case "Enum" -> SYMBOLS.contains(text);
      case "Uuid" -> UUID.fromString(text) != null;
      case "Json" -> JSON.readTree(text) != null;
      case "Xml" -> DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(new ByteArrayInputStream(text.getBytes())) != null;
      case "Point" -> Math.abs(Point.parseWKBPoint(((Struct) after).getBytes("wkb"))[1]) <= 90;
      default -> true;
    };
  }

  static void require(boolean condition, String problem) {
    if (!condition) throw new IllegalStateException(problem);
  }
}
