package io.blumfeld;

import java.time.Instant;
import java.util.Set;
import java.util.stream.Collectors;

/** The state after a set-up. A plain {@code restore} would leave the faults and the advanced clock of one test to the next. */
final class SetUpSnapshot {
    /** The clocks of two processes differ a little. */
    private static final int CLOCK_TOLERANCE_MS = 500;

    private final Blumfeld kafka;
    private final String name;
    private final Set<Object> faultIds;
    private final boolean isClockAdvanced;

    /** Takes the snapshot. */
    SetUpSnapshot(Blumfeld kafka, String name) {
        this.kafka = kafka;
        this.name = name;
        kafka.snapshot(name);

        faultIds = kafka.faults().list().stream().map(Fault::getId).collect(Collectors.toSet());
        isClockAdvanced = !OtherKafka.IS_SELECTED
                && kafka.time().now().isAfter(Instant.now().plusMillis(CLOCK_TOLERANCE_MS));
    }

    void restore() {
        // Afterwards, a held request would write to the restored topics, and an advanced clock would expire their
        // records.
        for (Fault fault : kafka.faults().list()) if (!faultIds.contains(fault.getId())) fault.remove();
        if (!isClockAdvanced) kafka.time().reset();

        kafka.restore(name);
    }
}
