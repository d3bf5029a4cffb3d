package shop;

import java.util.function.Consumer;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

@SpringBootApplication
public class CloudStreamShop {
  public static void main(String[] args) {
    SpringApplication.run(CloudStreamShop.class,
        "--spring.kafka.bootstrap-servers=" + Shop.BOOTSTRAP,
        "--spring.cloud.stream.bindings.consume-in-0.destination=cloud",
        "--spring.cloud.stream.bindings.consume-in-0.group=shop",
        "--spring.cloud.stream.kafka.bindings.consume-in-0.consumer.enable-dlq=true");
  }

  @Bean
  Consumer<String> consume() {
    return value -> Shop.process("cloud", value);
  }
}
