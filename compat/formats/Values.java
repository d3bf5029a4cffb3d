import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.*;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Serde;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.kstream.Windowed;
import org.apache.kafka.streams.kstream.WindowedSerdes;
import org.apache.kafka.streams.kstream.internals.SessionWindow;
import org.apache.kafka.streams.kstream.internals.TimeWindow;
import org.apache.kafka.streams.state.StateSerdes;
import org.apache.kafka.streams.state.internals.WindowKeySchema;

/** Judges random values with the serializers of Apache Kafka and Kafka Streams. values.ts describes the arguments and lines. */
public class Values {
  static final ObjectMapper JSON = new ObjectMapper();
  static final long WINDOW_MS = 60_000;
  static final double[] EDGES = {0.0, -0.0, Double.NaN, Double.POSITIVE_INFINITY, Double.MIN_VALUE, Double.MAX_VALUE, 1e21, 0.1};
  static Random random;

  /** `read` deserializes bytes, and tells whether they have the value. */
  record Case(String format, byte[] bytes, Object json, Predicate<byte[]> read) {}

  record Type<T>(String format, Serde<T> serde, Supplier<T> next) {}

  public static void main(String[] args) throws Exception {
    random = new Random(Long.parseLong(args[1]));
    List<Type<?>> types = List.of(
        new Type<>("text", Serdes.String(), Values::text),
        new Type<>("long", Serdes.Long(), Values::number),
        new Type<>("integer", Serdes.Integer(), () -> (int) number()),
        new Type<>("short", Serdes.Short(), () -> (short) number()),
        new Type<>("double", Serdes.Double(), () -> isEdge() ? edge() : Double.longBitsToDouble(random.nextLong())),
        new Type<>("float", Serdes.Float(), () -> isEdge() ? (float) edge() : Float.intBitsToFloat(random.nextInt())),
        new Type<>("uuid", Serdes.UUID(), () -> new UUID(random.nextLong(), random.nextLong())));
    List<Case> cases = new ArrayList<>();
    for (int index = Integer.parseInt(args[2]); index > 0; index--) {
      for (Type<?> type : types) cases.add(plain(type));
      for (Type<?> type : types.subList(0, 2)) cases.addAll(windowed(type));
    }
    PrintStream out = new PrintStream(System.out, false, StandardCharsets.UTF_8);
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (Case one : cases) {
      String json = JSON.writeValueAsString(one.json);
      if (args[0].equals("write")) out.println(one.format + "\t" + Base64.getEncoder().encodeToString(one.bytes) + "\t" + json);
      else out.println(verdict(one, json, in.readLine().split("\t", -1)));
    }
    out.flush();
  }

  static String verdict(Case one, String json, String[] ours) throws Exception {
    Comparator<JsonNode> values = (a, b) -> isSame(a, b, one.format.equals("float")) ? 0 : 1;
    if (!JSON.readTree(json).equals(values, JSON.readTree(ours[0]))) return json + " was decoded as " + ours[0];
    byte[] bytes = Base64.getDecoder().decode(ours[1]);
    // Other bytes for the same key would select another partition. NaN has many forms.
    boolean isSame = one.read.test(bytes) && (json.equals("\"NaN\"") || Arrays.equals(bytes, one.bytes));
    return isSame ? "ok" : json + " was encoded as " + HexFormat.of().formatHex(bytes);
  }

  static boolean isSame(JsonNode a, JsonNode b, boolean isFloat) {
    if (!a.isNumber() || !b.isNumber()) return a.equals(b);
    if (a.isIntegralNumber() && b.isIntegralNumber()) return a.bigIntegerValue().equals(b.bigIntegerValue());
    return isFloat ? Float.compare(a.floatValue(), b.floatValue()) == 0 : Double.compare(a.doubleValue(), b.doubleValue()) == 0;
  }

  static <T> Case plain(Type<T> type) {
    T value = type.next.get();
    return caseOf(type.format, type.serde, value, value);
  }

  static <T> Case caseOf(String format, Serde<T> serde, T value, Object json) {
    byte[] bytes = serde.serializer().serialize("t", value);
    return new Case(format, bytes, json, ours -> value.equals(serde.deserializer().deserialize("t", ours)));
  }

  static <T> List<Case> windowed(Type<T> type) {
    T key = type.next.get();
    long start = random.nextLong() >>> (12 + random.nextInt(52));
    long end = start + (isEdge() ? 0 : random.nextInt(1 << 30));
    int sequence = random.nextInt() >>> (1 + random.nextInt(31));
    Windowed<T> timed = new Windowed<>(key, new TimeWindow(start, start + WINDOW_MS));
    StateSerdes<T, T> serdes = new StateSerdes<>("t", type.serde, type.serde);
    byte[] stored = WindowKeySchema.toStoreKeyBinary(timed, sequence, new RecordHeaders(), serdes).get();
    return List.of(
        caseOf("time-window:" + type.format, new WindowedSerdes.TimeWindowedSerde<>(type.serde, WINDOW_MS), timed,
            Map.of("key", key, "start", start)),
        caseOf("session-window:" + type.format, new WindowedSerdes.SessionWindowedSerde<>(type.serde),
            new Windowed<>(key, new SessionWindow(start, end)), Map.of("key", key, "start", start, "end", end)),
        new Case("window-store:" + type.format, stored, Map.of("key", key, "start", start, "sequence", sequence),
            ours -> timed.equals(WindowKeySchema.fromStoreKey(ours, WINDOW_MS, type.serde.deserializer(), new RecordHeaders(), "t"))));
  }

  static boolean isEdge() {
    return random.nextInt(5) == 0;
  }

  static double edge() {
    return EDGES[random.nextInt(EDGES.length)];
  }

  static long number() {
    if (!isEdge()) return random.nextLong() >> random.nextInt(64);
    return (1L << (8 << random.nextInt(4)) - 1) - random.nextInt(2);
  }

  static String text() {
    int[] firsts = {0, 0x20, 0xa0, 0x2000, 0xfef0, 0x1f600};
    StringBuilder text = new StringBuilder();
    for (int count = random.nextInt(12); count > 0; count--)
      text.appendCodePoint(firsts[random.nextInt(firsts.length)] + random.nextInt(64));
    return text.toString();
  }
}
