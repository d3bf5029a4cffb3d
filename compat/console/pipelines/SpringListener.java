import java.util.Collection;
import java.util.Map;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.MessageListener;

/** The container behind a `@KafkaListener`. */
public final class SpringListener {
  public static void main(String[] arguments) {
    ContainerProperties properties = new ContainerProperties("orders");
    MessageListener<String, String> listener = record -> System.out.println("orders " + record.value());
    properties.setMessageListener(listener);
    properties.setConsumerRebalanceListener(new ConsumerAwareRebalanceListener() {
      @Override
      public void onPartitionsAssigned(Consumer<?, ?> consumer, Collection<TopicPartition> partitions) {
        System.out.println("ready");
      }
    });

    Map<String, Object> settings = Map.of("bootstrap.servers", arguments[0], "group.id", "spring");
    var factory = new DefaultKafkaConsumerFactory<>(settings, new StringDeserializer(), new StringDeserializer());
    new ConcurrentMessageListenerContainer<>(factory, properties).start();
  }
}
