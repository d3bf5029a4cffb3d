package shop;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.Serializer;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.kafka.annotation.BackOff;
import org.springframework.kafka.annotation.EnableKafka;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.config.ConcurrentKafkaListenerContainerFactory;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.core.KafkaAdmin;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.scheduling.concurrent.ThreadPoolTaskScheduler;
import org.springframework.util.backoff.FixedBackOff;

@Configuration
@EnableKafka
public class SpringShop {
  static final Map<String, Object> CONFIG = Map.of("bootstrap.servers", Shop.BOOTSTRAP, "auto.offset.reset", "earliest");

  public static void main(String[] args) {
    new AnnotationConfigApplicationContext(SpringShop.class, Listeners.class);
  }

  @Bean
  KafkaAdmin admin() {
    return new KafkaAdmin(CONFIG);
  }

  @Bean
  ThreadPoolTaskScheduler scheduler() {
    return new ThreadPoolTaskScheduler();
  }

  @Bean
  KafkaTemplate<Object, Object> kafkaTemplate() {
    Serializer<Object> serializer =
        (topic, data) -> data instanceof String text ? text.getBytes(StandardCharsets.UTF_8) : (byte[]) data;
    return new KafkaTemplate<>(new DefaultKafkaProducerFactory<>(CONFIG, serializer, serializer));
  }

  @Bean
  ConcurrentKafkaListenerContainerFactory<String, String> kafkaListenerContainerFactory() {
    var factory = new ConcurrentKafkaListenerContainerFactory<String, String>();
    factory.setConsumerFactory(new DefaultKafkaConsumerFactory<>(CONFIG,
        new ErrorHandlingDeserializer<>(new Shop.OrderDeserializer()).keyDeserializer(true),
        new ErrorHandlingDeserializer<>(new Shop.OrderDeserializer())));
    factory.setCommonErrorHandler(
        new DefaultErrorHandler(new DeadLetterPublishingRecoverer(kafkaTemplate()), new FixedBackOff(0, 0)));
    return factory;
  }

  public static class Listeners {
    @KafkaListener(id = "recoverer", topics = "recoverer")
    public void consume(ConsumerRecord<String, String> record) {
      Shop.process(record.topic(), record.value());
    }

    @RetryableTopic(backOff = @BackOff(delay = 500, multiplier = 2))
    @KafkaListener(id = "retryable", topics = "retryable")
    public void consumeWithRetries(ConsumerRecord<String, String> record) {
      consume(record);
    }

    @RetryableTopic(retryTopicSuffix = ".again", dltTopicSuffix = ".parked")
    @KafkaListener(id = "renamed", topics = "renamed")
    public void consumeWithOwnSuffixes(ConsumerRecord<String, String> record) {
      consume(record);
    }
  }
}
