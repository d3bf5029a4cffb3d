// Spring Boot finds the broker of a container through @ServiceConnection.
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.testcontainers.service.connection.ServiceConnection;
import org.springframework.context.annotation.Bean;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.kafka.core.KafkaTemplate;
import org.testcontainers.kafka.KafkaContainer;

@EnableAutoConfiguration
public class Application {
  @Bean
  @ServiceConnection
  KafkaContainer kafka() {
    return new KafkaContainer("apache/kafka:latest");
  }

  @SuppressWarnings("unchecked")
  public static void main(String[] args) {
    Modules.run("@ServiceConnection", () -> {
      try (var context = SpringApplication.run(Application.class, "--logging.level.root=warn", "--spring.main.banner-mode=off")) {
        KafkaTemplate<String, String> template = context.getBean(KafkaTemplate.class);
        template.send("orders", "hello").get();

        // The run has a broker of its own, which Spring must not have used.
        var topics = context.getBean(KafkaContainer.class)
          .execInContainer("/opt/kafka/bin/kafka-topics.sh", "--bootstrap-server", "localhost:9093", "--list");
        if (!topics.getStdout().contains("orders")) return topics.toString();

        template.setConsumerFactory(context.getBean(ConsumerFactory.class));
        return template.receive("orders", 0, 0, java.time.Duration.ofSeconds(30)).value();
      }
    });
  }
}
