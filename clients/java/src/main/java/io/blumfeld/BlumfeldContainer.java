package io.blumfeld;

import org.testcontainers.lifecycle.Startable;

/**
 * Replaces Testcontainers' {@code KafkaContainer}. It needs Testcontainers on the class path, but no container engine.
 *
 * <pre>{@code
 * @Container
 * static BlumfeldContainer kafka = new BlumfeldContainer().withEnv("KAFKA_NUM_PARTITIONS", "3");
 * }</pre>
 */
public class BlumfeldContainer extends StartableBlumfeld<BlumfeldContainer> implements Startable {
    /** A single broker. */
    public BlumfeldContainer() {
        this(Blumfeld.broker());
    }

    /** A broker or cluster with options: {@code new BlumfeldContainer(Blumfeld.broker().like("kafka:2.8"))}. */
    public BlumfeldContainer(BlumfeldBuilder options) {
        super(options);
    }
}
