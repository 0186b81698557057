package io.walrus.bench.wire;

import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/**
 * A stage on which each participant starts its servers for its first run, and keeps them for the
 * others.
 */
final class SharedServers implements WireRow.Stage {
    /** Measures running servers once. */
    interface Run<T> {
        double score(T servers, WireBench.Setting setting) throws Exception;
    }

    private final Map<String, WireRow.Script> participants = new LinkedHashMap<>();
    private final List<Closeable> started = new ArrayList<>();

    /** Adds something that the servers use, and that is closed after them. */
    SharedServers closing(Closeable shared) {
        started.add(shared);
        return this;
    }

    <T extends Closeable> SharedServers with(String label, Callable<T> start, Run<T> run) {
        List<T> own = new ArrayList<>(1);
        participants.put(
                label,
                setting -> {
                    if (own.isEmpty()) {
                        own.add(start.call());
                        started.addAll(0, own);
                    }
                    return run.score(own.get(0), setting);
                });
        return this;
    }

    @Override
    public Map<String, WireRow.Script> participants() {
        return participants;
    }

    @Override
    public boolean sharesServers() {
        return true;
    }

    @Override
    public void close() throws IOException {
        for (Closeable servers : started) {
            servers.close();
        }
    }
}
