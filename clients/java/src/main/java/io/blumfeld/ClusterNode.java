package io.blumfeld;

import java.time.Duration;

/** A broker or a controller of a cluster. */
public abstract class ClusterNode {
    private final int id;
    final Control cluster;

    ClusterNode(int id, Control cluster) {
        this.id = id;
        this.cluster = cluster;
    }

    /** The {@code node.id}. */
    public int id() {
        return id;
    }

    /** Returns whether the node runs. */
    public abstract boolean isRunning();

    /** Stops the node cleanly. Other nodes first take over its partitions, or its role as the active controller. */
    public void stop() {
        cluster.post("brokers/" + id + "/stop", "kill", false);
    }

    /** Kills the node, as {@code kill -9} does: without a flush or a controlled shutdown. */
    public void kill() {
        cluster.post("brokers/" + id + "/stop", "kill", true);
    }

    /**
     * Starts the node again, with its data and at the same address. Stops it first if it is running. Waits for a
     * controller only if a majority of them runs.
     */
    public void restart() {
        restart(Duration.ZERO);
    }

    /** Stops the node cleanly, and starts it again after the pause. */
    public void restart(Duration pause) {
        cluster.post("brokers/" + id + "/restart", "pauseMs", pause.toMillis());
    }
}
