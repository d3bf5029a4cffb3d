import java.io.IOException;
import java.nio.file.Files;
import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.KStream;

/** Kafka Streams, which copies records or counts them. System properties set `group.protocol` and `processing.guarantee`. */
public final class Streams {
  public static void main(String[] arguments) throws IOException {
    Application application = Application.of(arguments);
    Map<String, Object> settings = application.settings();
    settings.put("application.id", "billing");
    settings.put("state.dir", Files.createTempDirectory("streams-").toString());
    settings.put("default.key.serde", Serdes.StringSerde.class);
    settings.put("default.value.serde", Serdes.StringSerde.class);
    settings.put("statestore.cache.max.bytes", 0);
    settings.put("group.protocol", System.getProperty("group.protocol", "classic"));
    settings.put("processing.guarantee", System.getProperty("processing.guarantee", "at_least_once"));

    StreamsBuilder builder = new StreamsBuilder();
    KStream<String, String> orders = builder.stream("orders");
    if (application.role().equals("stream")) orders.to("results");
    else orders.groupByKey().count().toStream().mapValues(count -> count.toString()).to("results");

    KafkaStreams streams = new KafkaStreams(builder.build(), new StreamsConfig(settings));
    streams.setUncaughtExceptionHandler(error -> {
      Application.report(error);
      return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    });
    streams.start();
    Application.idle();
  }
}
