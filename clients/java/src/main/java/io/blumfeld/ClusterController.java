package io.blumfeld;

import java.util.Map;

/** One of the controllers of a cluster. */
public final class ClusterController extends ClusterNode {
    private final String address;

    ClusterController(Map<String, Object> state, Control cluster) {
        super(idOf(state), cluster);
        this.address = (String) state.get("address");
    }

    private static int idOf(Map<String, Object> state) {
        return ((Number) state.get("nodeId")).intValue();
    }

    /** The address of the controller listener, which stays the same after a restart. */
    public String address() {
        return address;
    }

    /** Returns whether the controller runs, even if it waits for a majority. */
    @Override
    public boolean isRunning() {
        for (Map<String, Object> state : Answer.list(cluster.get("controllers"), "controllers", one -> one))
            if (idOf(state) == id()) return Boolean.TRUE.equals(state.get("isRunning"));
        return false;
    }
}
