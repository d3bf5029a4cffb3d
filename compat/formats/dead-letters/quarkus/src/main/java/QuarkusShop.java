package shop;

import jakarta.enterprise.context.ApplicationScoped;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.eclipse.microprofile.reactive.messaging.Incoming;

@ApplicationScoped
public class QuarkusShop {
  @Incoming("quarkus")
  public void consume(ConsumerRecord<String, String> record) {
    Shop.process(record.topic(), record.value());
  }

  @Incoming("delayed")
  public void consumeWithRetries(ConsumerRecord<String, String> record) {
    Shop.process(record.topic(), record.value());
  }
}
