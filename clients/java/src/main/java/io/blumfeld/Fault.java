package io.blumfeld;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An activated fault. With {@code try}, it is removed at the end of the block. */
public final class Fault implements AutoCloseable {
    private final Control control;
    /** The state of the fault on each broker, at the time of its activation. */
    private final List<Map<String, Object>> states;

    Fault(Control control, List<Map<String, Object>> states) {
        this.control = control;
        this.states = states;
    }

    /** The API whose requests the fault affects, such as {@code Produce}. */
    public String api() {
        return (String) states.get(0).get("api");
    }

    /** The name of the method of {@link FaultPoint} that chose the effect, such as {@code disconnect}. */
    public String effect() {
        return (String) states.get(0).get("effect");
    }

    private Stream<Map<String, Object>> current() {
        return Answer.list(control.get("faults"), "faults", state -> state).stream()
                .filter(one -> states.stream().anyMatch(own -> idOf(own).equals(idOf(one))));
    }

    Object getId() {
        return idOf(states.get(0));
    }

    private static List<Object> idOf(Map<String, Object> state) {
        return List.of(state.get("broker"), state.get("id"));
    }

    /** Returns the requests that the fault has affected, newest last. */
    public List<Hit> hits() {
        return current()
                .flatMap(state -> Answer.list(state, "hits", Hit::new).stream())
                .sorted(Comparator.comparing(Hit::time))
                .collect(Collectors.toUnmodifiableList());
    }

    /** Returns whether the fault can affect no further request. */
    public boolean isOver() {
        return current().allMatch(state -> (Boolean) state.get("isOver"));
    }

    /** Lets the requests continue that the fault delays or holds. */
    public void release() {
        onEachBroker((broker, path) -> broker.post(path + "/release"));
    }

    /** Closes the connections of the requests that the fault delays or holds. */
    public void drop() {
        onEachBroker((broker, path) -> broker.post(path + "/drop"));
    }

    /** Removes the fault. May be called repeatedly. */
    public void remove() {
        onEachBroker(Control::delete);
    }

    private void onEachBroker(BiConsumer<Control, String> action) {
        for (Map<String, Object> state : states)
            action.accept(control.ofBroker(((Number) state.get("broker")).intValue()), "faults/" + state.get("id"));
    }

    /** Removes the fault. */
    @Override
    public void close() {
        remove();
    }

    @Override
    public String toString() {
        return Json.write(states);
    }
}
