package shop;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.kafka.common.serialization.Deserializer;

/** The logic of all applications. It fails until the file MENDED exists. */
public class Shop {
  static final String BOOTSTRAP = System.getenv("KAFKA_BOOTSTRAP_SERVERS");

  static boolean isMended() {
    return Files.exists(Path.of(System.getenv("MENDED")));
  }

  static void process(String topic, Object value) {
    if (!isMended()) throw new IllegalStateException("No stock in " + topic);
    System.out.println("processed " + topic + " " + value);
  }

  public static class OrderDeserializer implements Deserializer<String> {
    @Override
    public String deserialize(String topic, byte[] bytes) {
      String text = new String(bytes, StandardCharsets.UTF_8);
      if (text.equals("unreadable") && !isMended()) throw new IllegalArgumentException("Not an order");
      return text;
    }
  }
}
