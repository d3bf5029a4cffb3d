import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.Consumer;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaOperations;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListener;
import org.springframework.kafka.listener.MessageListenerContainer;

/** Spring Kafka: the container behind a `@KafkaListener`, and a `KafkaTemplate`. */
public final class SpringKafka {
  /** The container passes the consumer's exceptions to its error handler, which is as far as they reach an application. */
  private static final class ReportingHandler extends DefaultErrorHandler {
    @Override
    public void handleOtherException(Exception error, Consumer<?, ?> consumer, MessageListenerContainer container, boolean isBatch) {
      Application.report(error);
    }
  }

  private static void listen(Application application) throws IOException {
    ContainerProperties properties = new ContainerProperties("orders");
    MessageListener<String, String> listener = record -> System.out.println("record " + record.value());
    properties.setMessageListener(listener);
    var container = new ConcurrentMessageListenerContainer<>(new DefaultKafkaConsumerFactory<>(application.consumerSettings()), properties);
    container.setCommonErrorHandler(new ReportingHandler());
    container.start();
    Application.idle();
  }

  private static Void send(KafkaOperations<String, String> template, String key, List<String> values) {
    return CompletableFuture.allOf(values.stream().map(value -> template.send("orders", key, value)).toArray(CompletableFuture[]::new)).join();
  }

  /** A factory connects when it is first used, and keeps the producer that it gets back. */
  private static KafkaTemplate<String, String> connected(DefaultKafkaProducerFactory<String, String> factory) {
    factory.createProducer().close();
    return new KafkaTemplate<>(factory);
  }

  private static void produce(Application application) throws IOException {
    KafkaTemplate<String, String> template = connected(new DefaultKafkaProducerFactory<>(application.producerSettings()));
    Application.serve((key, values) -> send(template, key, values));
  }

  private static void produceInTransactions(Application application) throws IOException {
    DefaultKafkaProducerFactory<String, String> factory = new DefaultKafkaProducerFactory<>(application.producerSettings());
    factory.setTransactionIdPrefix("payments");
    KafkaTemplate<String, String> template = connected(factory);
    Application.serve((key, values) -> template.executeInTransaction(operations -> send(operations, key, values)));
  }

  public static void main(String[] arguments) throws IOException {
    Application application = Application.of(arguments);
    switch (application.role()) {
      case "producer" -> produce(application);
      case "transactional" -> produceInTransactions(application);
      default -> listen(application);
    }
  }
}
