import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.*;
import java.math.*;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.*;
import java.util.*;
import org.apache.avro.*;
import org.apache.avro.data.TimeConversions;
import org.apache.avro.generic.*;
import org.apache.avro.io.*;
import org.apache.avro.util.TimePeriod;

/**
 * Prints random records of random schemas, one in each line: the schema, the bytes, Avro's JSON, and JSON with dates, times and
 * decimals as Java prints them. Arguments: the seed, and the number of schemas.
 */
public class AvroRecords {
  static final ObjectMapper JSON = new ObjectMapper();
  static final String[] TEXTS = {"", "a", "Z\u00fcrich", "\ud83d\ude00", "\ufeffa", "\"\\\n\0", "__proto__", "1", "NaN", "string", "1,50"};
  static final Map<String, Conversion<?>> TIMES = new TreeMap<>();
  static Random random;
  static int names;

  /** A value for Avro's writer, and the JSON that people would write for it. */
  record Value(Object datum, String written) {}

  public static void main(String[] args) throws Exception {
    for (Class<?> one : TimeConversions.class.getClasses()) {
      var conversion = (Conversion<?>) one.getConstructor().newInstance();
      TIMES.put(conversion.getLogicalTypeName(), conversion);
    }
    random = new Random(Long.parseLong(args[0]));
    var out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    for (int left = Integer.parseInt(args[1]); left > 0; left--) {
      Schema schema = record(0);
      for (int count = 0; count < 10; count++) {
        Value value = value(schema);
        var bytes = new ByteArrayOutputStream();
        var json = new ByteArrayOutputStream();
        for (Encoder encoder : List.of(EncoderFactory.get().binaryEncoder(bytes, null), EncoderFactory.get().jsonEncoder(schema, json))) {
          new GenericDatumWriter<>(schema).write(value.datum, encoder);
          encoder.flush();
        }
        out.println(JSON.writeValueAsString(Map.of("schema", schema.toString(), "hex", HexFormat.of().formatHex(bytes.toByteArray()),
            "json", json.toString(StandardCharsets.UTF_8), "written", value.written)));
      }
    }
    out.flush();
  }

  @SafeVarargs
  static <T> T any(T... all) {
    return all[random.nextInt(all.length)];
  }

  static Schema record(int depth) {
    var fields = new ArrayList<Schema.Field>();
    for (int left = 1 + random.nextInt(5); left > 0; left--) fields.add(new Schema.Field("f" + left, schema(depth + 1)));
    return Schema.createRecord("R" + names++, null, any("", "shop", "a.b"), false, fields);
  }

  static Schema fixed(int size) {
    return Schema.createFixed("F" + names++, null, "shop", size);
  }

  static Schema schema(int depth) {
    int precision = 1 + random.nextInt(38);
    var decimal = LogicalTypes.decimal(precision, random.nextInt(precision + 1));
    return switch (random.nextInt(depth > 3 ? 10 : 15)) {
      case 0, 1, 2, 3 -> Schema.create(Schema.Type.valueOf(any("NULL", "BOOLEAN", "INT", "LONG", "FLOAT", "DOUBLE", "BYTES", "STRING")));
      case 4 -> any(fixed(random.nextInt(4)), Schema.createEnum("E" + names++, null, "shop", List.of("A", "B", "NaN")));
      case 5, 6 -> decimal.addToSchema(any(Schema.create(Schema.Type.BYTES), fixed(16)));
      case 7, 8 -> TIMES.get(any(TIMES.keySet().toArray(String[]::new))).getRecommendedSchema();
      case 9 -> any(LogicalTypes.uuid().addToSchema(any(Schema.create(Schema.Type.STRING), fixed(16))),
          LogicalTypes.duration().addToSchema(fixed(12)), LogicalTypes.bigDecimal().addToSchema(Schema.create(Schema.Type.BYTES)));
      case 10 -> record(depth);
      case 11 -> Schema.createArray(schema(depth + 1));
      case 12 -> Schema.createMap(schema(depth + 1));
      default -> {
        var branches = new LinkedHashMap<String, Schema>();
        for (int left = 1 + random.nextInt(4); left > 0; left--) {
          Schema branch = schema(depth + 1);
          if (!branch.isUnion()) branches.put(branch.getFullName(), branch);
        }
        yield branches.isEmpty() ? Schema.create(Schema.Type.NULL) : Schema.createUnion(new ArrayList<>(branches.values()));
      }
    };
  }

  static Value plain(Object datum) throws IOException {
    return new Value(datum, JSON.writeValueAsString(datum));
  }

  static Value bytes(Schema schema, byte[] bytes) throws IOException {
    Object datum = schema.getType() == Schema.Type.FIXED ? new GenericData.Fixed(schema, bytes) : ByteBuffer.wrap(bytes);
    return new Value(datum, JSON.writeValueAsString(new String(bytes, StandardCharsets.ISO_8859_1)));
  }

  static Value value(Schema schema) throws IOException {
    LogicalType logical = schema.getLogicalType();
    if (logical instanceof LogicalTypes.Decimal decimal) {
      var digits = new BigInteger(1 + random.nextInt(127), random).mod(BigInteger.TEN.pow(decimal.getPrecision()));
      var number = new BigDecimal(any(digits, digits.negate()), decimal.getScale());
      var conversion = new Conversions.DecimalConversion();
      Object datum = schema.getType() == Schema.Type.FIXED ? conversion.toFixed(number, schema, logical) : conversion.toBytes(number, schema, logical);
      return new Value(datum, any(number, number.stripTrailingZeros()).toString());
    }
    if (logical != null && logical.getName().equals("big-decimal")) {
      var number = BigDecimal.valueOf(random.nextLong(), random.nextInt(-3, 30));
      return new Value(new Conversions.BigDecimalConversion().toBytes(number, schema, logical), number.toString());
    }
    if (logical != null && logical.getName().equals("uuid")) {
      var uuid = new UUID(random.nextLong(), random.nextLong());
      var conversion = new Conversions.UUIDConversion();
      return new Value(schema.getType() == Schema.Type.FIXED ? conversion.toFixed(uuid, schema, logical) : uuid.toString(), "\"" + uuid + '"');
    }
    if (logical != null && logical.getName().equals("duration")) {
      var period = TimePeriod.of(random.nextLong(1L << 32), random.nextLong(1L << 32), random.nextLong(1L << 32));
      String written = "\"P%dM%dDT%sS\"".formatted(period.getMonths(), period.getDays(), BigDecimal.valueOf(period.getMillis(), 3));
      return new Value(new Conversions.DurationConversion().toFixed(period, schema, logical), written);
    }
    if (logical != null && TIMES.containsKey(logical.getName())) return time(schema, logical);
    var parts = new ArrayList<String>();
    switch (schema.getType()) {
      case NULL: return plain(null);
      case BOOLEAN: return plain(random.nextBoolean());
      case INT: return plain(any(Integer.MIN_VALUE, Integer.MAX_VALUE, random.nextInt() >> random.nextInt(32)));
      case LONG: return plain(any(Long.MIN_VALUE, Long.MAX_VALUE, random.nextLong() >> random.nextInt(64)));
      case FLOAT: return plain(any(Float.NaN, Float.MAX_VALUE, Float.MIN_VALUE, 7.038531e-26f, random.nextFloat(), Float.intBitsToFloat(random.nextInt() & 0xbfffffff)));
      case DOUBLE: return plain(any(-0d, Double.NEGATIVE_INFINITY, Double.MAX_VALUE, (double) random.nextLong(), Double.longBitsToDouble(random.nextLong() & 0xbfffffffffffffffL)));
      case STRING: return plain(any(TEXTS));
      case ENUM:
        String symbol = any("A", "B", "NaN");
        return new Value(new GenericData.EnumSymbol(schema, symbol), '"' + symbol + '"');
      case BYTES, FIXED:
        var bytes = new byte[schema.getType() == Schema.Type.FIXED ? schema.getFixedSize() : random.nextInt(6)];
        random.nextBytes(bytes);
        return bytes(schema, bytes);
      case ARRAY:
        var items = new ArrayList<Object>();
        for (int left = random.nextInt(4); left > 0; left--) {
          Value item = value(schema.getElementType());
          items.add(item.datum);
          parts.add(item.written);
        }
        return new Value(items, "[" + String.join(",", parts) + "]");
      case MAP:
        var map = new LinkedHashMap<String, Object>();
        for (String key : new LinkedHashSet<>(List.of(any(TEXTS), any(TEXTS)).subList(0, random.nextInt(3)))) {
          Value item = value(schema.getValueType());
          map.put(key, item.datum);
          parts.add(JSON.writeValueAsString(key) + ":" + item.written);
        }
        return new Value(map, "{" + String.join(",", parts) + "}");
      case RECORD:
        var record = new GenericData.Record(schema);
        for (Schema.Field field : schema.getFields()) {
          Value member = value(field.schema());
          record.put(field.pos(), member.datum);
          parts.add('"' + field.name() + "\":" + member.written);
        }
        return new Value(record, "{" + String.join(",", parts) + "}");
      default:
        Schema branch = any(schema.getTypes().toArray(Schema[]::new));
        Value inner = value(branch);
        return inner.datum == null ? inner : new Value(inner.datum, "{\"" + branch.getFullName() + "\":" + inner.written + "}");
    }
  }

  static Value time(Schema schema, LogicalType logical) {
    String name = logical.getName();
    long perSecond = name.endsWith("millis") ? 1000 : name.endsWith("micros") ? 1_000_000 : 1_000_000_000;
    long number = name.equals("date") ? random.nextInt(-700_000, 2_900_000)
        : name.startsWith("time-") ? random.nextLong(86_400 * perSecond) : random.nextLong(-9_000_000_000L * perSecond, 9_000_000_000L * perSecond);
    Conversion<?> conversion = TIMES.get(name);
    if (schema.getType() == Schema.Type.INT) return new Value((int) number, "\"" + conversion.fromInt((int) number, schema, logical) + '"');
    return new Value(number, "\"" + conversion.fromLong(number, schema, logical) + '"');
  }
}
