package io.walrus.node.task;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * Lets a test check that the nodes in its JVM return their memory, however they were started. It
 * keeps nothing unless an audit is open. Thread-safe.
 */
public final class MemoryAudit implements AutoCloseable {

    private static final Set<MemoryAudit> OPEN = new CopyOnWriteArraySet<>();

    private record Audited(int nodeId, NodeMemory memory) {}

    private final Set<Audited> nodes = new CopyOnWriteArraySet<>();

    private MemoryAudit() {}

    /** Starts an audit of the nodes that are created from now on. */
    public static MemoryAudit open() {
        var audit = new MemoryAudit();
        OPEN.add(audit);
        return audit;
    }

    /** Adds a new node to the open audits. */
    public static void register(int nodeId, NodeMemory memory) {
        OPEN.forEach(audit -> audit.nodes.add(new Audited(nodeId, memory)));
    }

    /** Describes each node whose budgets are not all at zero. */
    public List<String> findings() {
        var findings = new ArrayList<String>();
        for (Audited node : nodes) {
            var used = node.memory().usedBytes();
            if (!used.isEmpty()) {
                findings.add("node %d has not returned %s".formatted(node.nodeId(), used));
            }
        }
        return findings;
    }

    @Override
    public void close() {
        OPEN.remove(this);
    }
}
