package io.blumfeld;

import java.time.Duration;
import java.util.Map;

/** One of the controllers of a cluster. */
public final class ClusterController {
    private final int id;
    private final String address;
    private final Control cluster;

    ClusterController(Map<String, Object> state, Control cluster) {
        this.id = idOf(state);
        this.address = (String) state.get("address");
        this.cluster = cluster;
    }

    private static int idOf(Map<String, Object> state) {
        return ((Number) state.get("nodeId")).intValue();
    }

    /** The {@code node.id}. */
    public int id() {
        return id;
    }

    /** The address of the controller listener, which stays the same after a restart. */
    public String address() {
        return address;
    }

    /** Returns whether the process runs, even if it waits for a majority. */
    public boolean isRunning() {
        for (Map<String, Object> state : Answer.list(cluster.get("controllers"), "controllers", one -> one))
            if (idOf(state) == id) return Boolean.TRUE.equals(state.get("isRunning"));
        return false;
    }

    /** Stops the controller cleanly. If it is the active one, it asks the others to elect a successor. */
    public void stop() {
        cluster.post("brokers/" + id + "/stop", "kill", false);
    }

    /** Kills the process, as {@code kill -9} does. */
    public void kill() {
        cluster.post("brokers/" + id + "/stop", "kill", true);
    }

    /** Starts the controller again, and waits for it if a majority runs. Stops it first if it is running. */
    public void restart() {
        restart(Duration.ZERO);
    }

    /** Stops the controller cleanly, and starts it again after the pause. */
    public void restart(Duration pause) {
        cluster.post("brokers/" + id + "/restart", "pauseMs", pause.toMillis());
    }
}
