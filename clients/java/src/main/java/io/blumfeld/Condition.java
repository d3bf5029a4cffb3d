package io.blumfeld;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * A condition for {@link Blumfeld#waitFor(Condition)}.
 *
 * <pre>{@code
 * kafka.waitFor(Condition.group("billing").lag(0));
 * }</pre>
 *
 * @param <T> the result of {@code waitFor}
 */
public abstract class Condition<T> {
    private final List<Object> parameters = new ArrayList<>();

    private Condition(Object... parameters) {
        and(parameters);
    }

    /** A topic has at least this number of messages. The topic need not exist yet. The result contains all its messages. */
    public static Messages messages(String topic, int messages) {
        return new Messages(topic, messages);
    }

    /** A group is stable. */
    public static GroupState group(String groupId) {
        return new GroupState(groupId);
    }

    /** The broker has answered the next request of an API, such as {@code Produce}. */
    public static NextRequest request(String api) {
        return new NextRequest(api);
    }

    /** A fault has affected a request. The result describes the last one. */
    public static FaultHits fault(Fault fault) {
        return new FaultHits(fault);
    }

    /** {@code parameters} are names and values in turn. */
    void and(Object... parameters) {
        this.parameters.addAll(List.of(parameters));
    }

    Map<String, Object> met(Blumfeld kafka, Duration timeout) {
        Control control = kafka.control().with(parameters.toArray());
        // With BLUMFELD_KAFKA, the turn belongs to the thread that first needs the address.
        kafka.bootstrapServers();

        try (Wait wait = new Wait(kafka, () -> describe(control))) {
            return wait.awaitResponse(() -> control.get("wait", "timeoutMs", timeout.toMillis()));
        }
    }

    /** Returns what a wait is for, and what is there now. */
    private String describe(Control control) {
        String arguments = Control.given(parameters.toArray()).toString();
        // A new wait knows nothing of the requests that the first one has seen.
        if (this instanceof NextRequest) return arguments;

        try {
            control.get("wait", "timeoutMs", 0);
            return arguments + "; the condition is met by now";
        } catch (BlumfeldException e) {
            return e.fields.getOrDefault("awaited", arguments) + "; "
                    + e.fields.getOrDefault("actualState", e.getMessage());
        }
    }

    abstract T waitFor(Blumfeld kafka, Duration timeout);

    /** Waits for messages. */
    public static final class Messages extends Condition<List<Message>> {
        private final String topic;
        private final MessagesOptions options = new MessagesOptions();

        private Messages(String topic, int messages) {
            super("topic", topic, "messages", messages);
            this.topic = topic;
        }

        /** Only messages in this partition count, and are in the result. */
        public Messages partition(int partition) {
            options.partition(partition);
            and("partition", partition);
            return this;
        }

        /** Messages of open and aborted transactions also count, and are in the result. */
        public Messages uncommitted() {
            options.uncommitted();
            and("isolation", "read_uncommitted");
            return this;
        }

        /** Decodes the messages in the result by their schemas in the schema registry. */
        public Messages decoded() {
            options.decoded();
            return this;
        }

        @Override
        List<Message> waitFor(Blumfeld kafka, Duration timeout) {
            met(kafka, timeout);
            return kafka.messages(topic, options);
        }
    }

    /** Waits for the state of a group. */
    public static final class GroupState extends Condition<Group> {
        private GroupState(String groupId) {
            super("group", groupId);
        }

        /** The group is in this state instead, such as {@code Empty}. */
        public GroupState state(String state) {
            and("state", state);
            return this;
        }

        /** The group has exactly this number of members. */
        public GroupState members(int members) {
            and("members", members);
            return this;
        }

        /** The group's consumers have a position in each of their partitions, and so get the next record. */
        public GroupState ready() {
            and("ready", true);
            return this;
        }

        /** The group has committed offsets, and at most this number of records is unread. */
        public GroupState lag(long lag) {
            and("lag", lag);
            return this;
        }

        /** With {@code latest}, a partition without a committed offset has no lag. Without this method, all its records count. */
        public GroupState autoOffsetReset(String autoOffsetReset) {
            and("autoOffsetReset", autoOffsetReset);
            return this;
        }

        @Override
        Group waitFor(Blumfeld kafka, Duration timeout) {
            return new Group(Answer.mapOf(met(kafka, timeout).get("group")));
        }
    }

    /** Waits for a request of a client. */
    public static final class NextRequest extends Condition<AnsweredRequest> {
        private NextRequest(String api) {
            super("request", api);
        }

        /** The request names this topic. */
        public NextRequest topic(String topic) {
            and("topic", topic);
            return this;
        }

        /** The request names this partition. */
        public NextRequest partition(int partition) {
            and("partition", partition);
            return this;
        }

        /** The request is for this group. */
        public NextRequest groupId(String groupId) {
            and("groupId", groupId);
            return this;
        }

        /** The request has this transactional id. */
        public NextRequest transactionalId(String transactionalId) {
            and("transactionalId", transactionalId);
            return this;
        }

        /** The request comes from this client. */
        public NextRequest clientId(String clientId) {
            and("clientId", clientId);
            return this;
        }

        @Override
        AnsweredRequest waitFor(Blumfeld kafka, Duration timeout) {
            return new AnsweredRequest(Answer.mapOf(met(kafka, timeout).get("request")));
        }
    }

    /** Waits for requests that a fault affects. */
    public static final class FaultHits extends Condition<Hit> {
        private final Fault fault;
        private int hits = 1;

        private FaultHits(Fault fault) {
            this.fault = fault;
        }

        /** The fault has affected at least this number of requests. */
        public FaultHits hits(int hits) {
            this.hits = hits;
            return this;
        }

        @Override
        Hit waitFor(Blumfeld kafka, Duration timeout) {
            return kafka.waitFor(
                    () -> {
                        List<Hit> found = fault.hits();
                        if (found.size() >= hits) return found.get(found.size() - 1);
                        throw new BlumfeldException(
                                "the fault has affected " + found.size() + " requests, not " + hits);
                    },
                    timeout);
        }
    }
}
