package io.walrus.node.security.access;

import io.walrus.node.task.Shares;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Counts one connection towards the share of its logged-in user. Thread-safe; the lock orders a
 * login and the end of the connection.
 */
public final class ConnectionShare {

    private final AccessGate gate;
    private final IntSupplier free;
    private String user = Shares.EXEMPT;
    private boolean isClosed;

    /** The supplier returns how many further connections the node accepts. */
    public ConnectionShare(AccessGate gate, IntSupplier free) {
        this.gate = gate;
        this.free = free;
    }

    /**
     * Returns why the connection must be closed, if its user has too many. Call it when the
     * connection opens, and after each login. A renewed login is never refused.
     */
    public synchronized Optional<String> charge() {
        String next = gate.chargedUser();
        if (isClosed
                || next.equals(user)
                || gate.login().identity().source() == Identity.Source.NONE) {
            return Optional.empty();
        }
        Shares shares = gate.control().connections();
        Optional<String> refusal = shares.tryAdd(next, 1, Math.max(0, free.getAsInt()));
        if (refusal.isPresent()) {
            gate.control().audit().record(gate.login(), "log in", refusal.get());
        } else {
            shares.remove(user, 1);
            user = next;
        }
        return refusal;
    }

    public synchronized void close() {
        isClosed = true;
        gate.control().connections().remove(user, 1);
        user = Shares.EXEMPT;
    }
}
