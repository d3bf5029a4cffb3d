package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blumfeld.Blumfeld;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.context.TestConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.DynamicPropertyRegistrar;

@SpringBootTest
class RegistrarTest {
    @TestConfiguration(proxyBeanMethods = false)
    static class KafkaConfiguration {
        @Bean
        Blumfeld kafka() {
            return Blumfeld.broker().topic("orders", 3).start();
        }

        @Bean
        DynamicPropertyRegistrar kafkaProperties(Blumfeld kafka) {
            return registry -> registry.add("spring.kafka.bootstrap-servers", kafka::bootstrapServers);
        }
    }

    @Autowired Shop shop;
    @Autowired Blumfeld kafka;

    @Test
    void receivesAnOrder() throws Exception {
        kafka.produce("orders", null, "one");
        assertEquals("one", shop.orders.poll(60, TimeUnit.SECONDS));
    }
}
