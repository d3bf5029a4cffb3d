package io.blumfeld;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/** One of the brokers in a cluster. */
public final class ClusterBroker extends ClusterNode {
    private final String bootstrapServers;

    private ClusterBroker(int id, String bootstrapServers, Control cluster) {
        super(id, cluster);
        this.bootstrapServers = bootstrapServers;
    }

    static List<ClusterBroker> allOf(Addresses addresses, Control cluster) {
        List<ClusterBroker> brokers = new ArrayList<>();
        if (addresses.isCluster)
            for (String address : addresses.bootstrapServers.split(","))
                brokers.add(new ClusterBroker(brokers.size() + 1, address, cluster));
        return Collections.unmodifiableList(brokers);
    }

    /** The address, which stays the same after a restart. */
    public String bootstrapServers() {
        return bootstrapServers;
    }

    /** Faults that affect only this broker. */
    public Faults faults() {
        return new Faults(cluster.ofBroker(id()));
    }

    /** Returns whether the broker serves clients. */
    @Override
    public boolean isRunning() {
        try {
            cluster.ofBroker(id()).get("broker");
            return true;
        } catch (BlumfeldException e) {
            if (e.code().equals("unavailable")) return false;
            throw e;
        }
    }
}
