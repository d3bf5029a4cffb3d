package io.blumfeld;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The requests in which a fault acts. Next, select its effect. */
public final class FaultPoint {
    private final Control control;
    private final String api;
    private final Map<String, Object> scope = new LinkedHashMap<>();
    private String when = "before";

    FaultPoint(Control control, String api) {
        this.control = control;
        this.api = api;
    }

    private FaultPoint only(String name, Object value) {
        scope.put(name, value);
        return this;
    }

    /** Selects requests with this topic. In all names and ids, {@code *} stands for any text, as in {@code orders-*}. */
    public FaultPoint topic(String topic) {
        return only("topic", topic);
    }

    /** Selects requests with this partition. */
    public FaultPoint partition(int partition) {
        return only("partition", partition);
    }

    /** Selects requests for this group. */
    public FaultPoint groupId(String groupId) {
        return only("groupId", groupId);
    }

    /** Selects requests with this transactional id. */
    public FaultPoint transactionalId(String transactionalId) {
        return only("transactionalId", transactionalId);
    }

    /** Selects requests of this client. */
    public FaultPoint clientId(String clientId) {
        return only("clientId", clientId);
    }

    /** Excludes requests of this client. */
    public FaultPoint notClientId(String clientId) {
        return only("notClientId", clientId);
    }

    /** Selects requests in this version of the API. */
    public FaultPoint apiVersion(int apiVersion) {
        return only("apiVersion", apiVersion);
    }

    /** The default. The broker does not process the request, except with {@link #delay} and {@link #hold}. */
    public FaultPoint before() {
        when = "before";
        return this;
    }

    /** The broker processes the request before the fault acts. */
    public FaultPoint after() {
        when = "after";
        return this;
    }

    /** Returns an error, such as {@code NOT_LEADER_OR_FOLLOWER}. */
    public FaultFrequency error(String error) {
        return with("error", error, null);
    }

    /** Delays the request, or with {@link #after} the response. The broker's clock measures the delay. */
    public FaultFrequency delay(Duration delay) {
        return with("delay", null, delay.toNanos() / 1e6);
    }

    // `npm run docs` writes the following effects, from src/lab/faults/fault.ts.

    /** Holds the request, or with {@code after} its response, until {@code release} or {@code drop} of the fault. */
    public FaultFrequency hold() {
        return with("hold", null, null);
    }

    /** Confirms a Produce, OffsetCommit or TxnOffsetCommit request without storing anything. */
    public FaultFrequency pretend() {
        return with("pretend", null, null);
    }

    /** Closes the connection. */
    public FaultFrequency disconnect() {
        return with("disconnect", null, null);
    }

    /** Sends no response, and keeps the connection open. */
    public FaultFrequency silence() {
        return with("silence", null, null);
    }

    private FaultFrequency with(String effect, @Nullable String error, @Nullable Double delayMs) {
        return new FaultFrequency(
                control,
                Control.given(
                        "api",
                        api,
                        "scope",
                        new LinkedHashMap<>(scope),
                        "when",
                        when,
                        "effect",
                        effect,
                        "error",
                        error,
                        "delayMs",
                        delayMs));
    }
}
