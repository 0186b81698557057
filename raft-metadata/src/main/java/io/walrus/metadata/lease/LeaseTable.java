package io.walrus.metadata.lease;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The granter's memory: when each node was last heard, and until when it may believe that it holds
 * its lease.
 *
 * <p>Not thread-safe: one thread, the metadata leader's. Pure arithmetic: times come in as
 * arguments. A new leader does not know what earlier ones granted, so every node it finds counts as
 * granted at the moment it took over, or when an earlier leader can have granted a lease last.
 */
public final class LeaseTable {
    private final LeaseTerms terms;
    private final Map<Integer, Long> expiryNanosByNode = new HashMap<>();
    private final Map<Integer, Long> heardNanosByNode = new HashMap<>();
    private final Set<Integer> fenced = new HashSet<>();
    private final Set<Integer> withheld = new HashSet<>();
    private long tookOverNanos;
    private long earlierGrantNanos;

    public LeaseTable(LeaseTerms terms, long tookOverNanos) {
        this.terms = terms;
        this.tookOverNanos = tookOverNanos;
        this.earlierGrantNanos = tookOverNanos;
    }

    /** Forgets everything and starts over, as a leader that has just taken over. */
    public void takeOver(long nowNanos) {
        expiryNanosByNode.clear();
        heardNanosByNode.clear();
        fenced.clear();
        withheld.clear();
        tookOverNanos = nowNanos;
        earlierGrantNanos = nowNanos;
    }

    /** No earlier leader has granted a lease from a heartbeat that it received after that time. */
    public void earlierLeadersEnded(long nanos) {
        if (LeaseTerms.isReached(nanos, earlierGrantNanos)) {
            earlierGrantNanos = nanos;
        }
    }

    /**
     * Grants a lease from a heartbeat received at that time. False if the node is fenced: its
     * segments are being given away, and it must not get a lease before that is in the state. It is
     * also false if the lease is withheld.
     */
    public boolean grant(int nodeId, long receivedNanos) {
        if (fenced.contains(nodeId) || withheld.contains(nodeId)) {
            return false;
        }
        expiryNanosByNode.merge(
                nodeId,
                terms.granterExpiryNanos(receivedNanos),
                (a, b) -> LeaseTerms.isReached(a, b) ? b : a);
        return true;
    }

    /** A heartbeat of the node was received at that time, whether or not it will be granted. */
    public void heard(int nodeId, long receivedNanos) {
        heardNanosByNode.put(nodeId, receivedNanos);
    }

    /** Returns whether the node has sent this leader a heartbeat. */
    public boolean wasHeard(int nodeId) {
        return heardNanosByNode.containsKey(nodeId);
    }

    /** Returns the time of the node's last heartbeat to this leader, or else of the takeover. */
    public long heardNanos(int nodeId) {
        return heardNanosByNode.getOrDefault(nodeId, tookOverNanos);
    }

    /** Whether the node has neither a lease nor sent a heartbeat for as long as a lease lasts. */
    public boolean isSilent(int nodeId, long nowNanos) {
        return !mayHold(nodeId, nowNanos)
                && (!wasHeard(nodeId)
                        || LeaseTerms.isReached(
                                terms.granterExpiryNanos(heardNanos(nodeId)), nowNanos));
    }

    /** Whether the node may still believe that it holds its lease. */
    public boolean mayHold(int nodeId, long nowNanos) {
        return !LeaseTerms.isReached(expiryNanos(nodeId), nowNanos);
    }

    /** The time from which the node certainly holds no lease, unless it is granted another. */
    public long expiryNanos(int nodeId) {
        return expiryNanosByNode.getOrDefault(nodeId, terms.granterExpiryNanos(earlierGrantNanos));
    }

    /** From now on the node gets no lease, if its last one has run out; false if it has not. */
    public boolean fence(int nodeId, long nowNanos) {
        if (mayHold(nodeId, nowNanos)) {
            return false;
        }
        fenced.add(nodeId);
        return true;
    }

    /** Stops or resumes renewing the node's lease. Returns whether that has changed anything. */
    boolean withhold(int nodeId, boolean isWithheld) {
        return isWithheld ? withheld.add(nodeId) : withheld.remove(nodeId);
    }

    /** Ends the fence, once what it protected is in the state or certainly never will be. */
    public void unfence(int nodeId) {
        fenced.remove(nodeId);
    }

    public boolean isFenced(int nodeId) {
        return fenced.contains(nodeId);
    }

    /**
     * Which of the nodes were granted a lease by this leader that still runs, and are not fenced:
     * good places for new segments.
     */
    public SortedSet<Integer> live(Collection<Integer> nodes, long nowNanos) {
        SortedSet<Integer> live = new TreeSet<>();
        for (int node : nodes) {
            boolean wasGranted = expiryNanosByNode.containsKey(node);
            if (wasGranted && mayHold(node, nowNanos) && !fenced.contains(node)) {
                live.add(node);
            }
        }
        return live;
    }
}
