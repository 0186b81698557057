package io.walrus.node.task;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArraySet;

/**
 * Lets a test check that the nodes in its JVM return their memory, however they were started. It
 * keeps nothing unless an audit is open. Thread-safe.
 *
 * <p>A running node must get back to zero. A node that stops abandons its work in flight, so it may
 * keep the reservations that such work still referred to, but no others. In both cases, no
 * connection may have ended with memory that its requests should have released.
 */
public final class MemoryAudit implements AutoCloseable {

    private static final Set<MemoryAudit> OPEN = new CopyOnWriteArraySet<>();

    private static final class Audited {
        final int nodeId;
        volatile boolean isStopping;
        volatile int lostReservations;

        Audited(int nodeId) {
            this.nodeId = nodeId;
        }
    }

    private final Map<NodeMemory, Audited> nodes = new ConcurrentHashMap<>();

    private MemoryAudit() {}

    /** Starts an audit of the nodes that are created from now on. */
    public static MemoryAudit open() {
        var audit = new MemoryAudit();
        OPEN.add(audit);
        return audit;
    }

    /** Adds a new node to the open audits. */
    public static void register(int nodeId, NodeMemory memory) {
        OPEN.forEach(audit -> audit.add(nodeId, memory));
    }

    void add(int nodeId, NodeMemory memory) {
        memory.root().audit();
        nodes.put(memory, new Audited(nodeId));
    }

    /** Call it before a node drops any work. Only the first call counts. */
    public static void beforeStop(NodeMemory memory) {
        for (MemoryAudit audit : OPEN) {
            Audited node = audit.nodes.get(memory);
            if (node != null && !node.isStopping) {
                // Counting runs the garbage collector, and an empty reservation leaks nothing.
                node.lostReservations =
                        memory.usedBytes().isEmpty() ? 0 : memory.root().countLost();
                node.isStopping = true;
            }
        }
    }

    /** Describes the leaks, and the running nodes whose budgets are not all at zero yet. */
    public List<String> findings() {
        var findings = new ArrayList<String>();
        nodes.forEach((memory, node) -> addFindings(memory, node, findings));
        return findings;
    }

    /** Limits the audit to the nodes that are created from now on. */
    public void forgetNodes() {
        nodes.clear();
    }

    private static void addFindings(NodeMemory memory, Audited node, List<String> findings) {
        var leaked = memory.leakedBytes();
        if (!leaked.isEmpty()) {
            findings.add(
                    "node %d held %s until a connection closed".formatted(node.nodeId, leaked));
        }
        var used = memory.usedBytes();
        if (!used.isEmpty() && (!node.isStopping || node.lostReservations > 0)) {
            findings.add("node %d has not returned %s".formatted(node.nodeId, used));
        }
    }

    @Override
    public void close() {
        OPEN.remove(this);
    }
}
