package shop;

import java.util.Map;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.LogAndContinueExceptionHandler;
import org.apache.kafka.streams.errors.LogAndContinueProcessingExceptionHandler;
import org.apache.kafka.streams.kstream.Consumed;

public class StreamsShop {
  public static void main(String[] args) {
    var serde = Serdes.serdeFrom(new StringSerializer(), new Shop.OrderDeserializer());
    var builder = new StreamsBuilder();
    builder.stream("streams", Consumed.with(serde, serde)).foreach((key, value) -> Shop.process("streams", value));

    new KafkaStreams(builder.build(), new StreamsConfig(Map.of(
        "bootstrap.servers", Shop.BOOTSTRAP,
        "application.id", "streams",
        "state.dir", "state",
        "errors.dead.letter.queue.topic.name", "streams-dlq",
        "deserialization.exception.handler", LogAndContinueExceptionHandler.class,
        "processing.exception.handler", LogAndContinueProcessingExceptionHandler.class))).start();
  }
}
