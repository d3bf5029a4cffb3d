package io.blumfeld;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Starts a broker for the application context of a Spring test, instead of {@code @EmbeddedKafka}.
 *
 * <pre>{@code
 * @EmbeddedBlumfeld(topics = "orders")
 * @SpringBootTest
 * class OrdersTest {
 *     @Autowired Blumfeld kafka; // only if the test needs it
 * }
 * }</pre>
 *
 * <p>Sets {@code spring.kafka.bootstrap-servers}, {@code blumfeld.schema-registry-url}, and for tests that were written for
 * {@code @EmbeddedKafka} also {@code spring.embedded.kafka.brokers}. The broker runs as long as the context, which Spring may
 * cache for several test classes.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface EmbeddedBlumfeld {
    /** Topics to create: {@code "orders"}, or {@code "orders:3"} with three partitions. */
    String[] topics() default {};

    /** The number of partitions of {@link #topics} without a number, and of topics that clients create. */
    int partitions() default 1;

    /** Broker settings, such as {@code "log.retention.ms=1000"}. */
    String[] settings() default {};

    /** Schemas to register by their subjects, such as {@code "orders-value=src/test/avro/order.avsc"}. */
    String[] schemas() default {};

    /** The property with the address of the broker. */
    String bootstrapServersProperty() default "spring.kafka.bootstrap-servers";

    /** With more than one broker, the test runs with a cluster. */
    int brokers() default 1;

    /**
     * Whether each test starts with the data that the context created at its start. The default is false, because the listeners
     * of the application continue to run between tests, and each reset causes a rebalance.
     */
    boolean resetBeforeEach() default false;

    /** Whether {@link Blumfeld#clear} runs before each test, in place of any reset. Listeners then keep their partitions. */
    boolean clearBeforeEach() default false;
}
