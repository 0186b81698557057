package io.walrus.node.segment.drain;

import io.walrus.metadata.NodeMetadata;
import io.walrus.node.segment.drain.Delays.Grade;
import io.walrus.node.segment.drain.Report.Fault;
import io.walrus.node.segment.drain.Report.Kind;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * How promptly one peer answers this node. The appends that it confirms as a follower decide that.
 * Probes show whether the network is the cause and whether a port is unreachable, and they stand in
 * for the appends while there are none. Thread-safe.
 */
final class Link {

    /** Fewer appends than one in this time would miss the losses of a link. */
    private static final long IDLE_MILLIS = 250;

    final NodeMetadata node;
    final Probe client = new Probe();
    final Probe raft = new Probe();
    private final Delays appends = new Delays();
    private volatile long confirmedMillis = Long.MIN_VALUE;

    Link(NodeMetadata node) {
        this.node = node;
    }

    /**
     * Whether the trouble is in a single link. A load cannot cause that, because the Raft port
     * carries no entries, and a full network or processor would strain the other links too.
     *
     * @param pauses those of this node, which can delay the probes of any one link
     */
    static boolean isOnlyOneBad(Collection<Link> links, Grade pauses, long nowMillis) {
        List<Link> strained =
                links.stream().filter(link -> link.wasJustStrained(nowMillis)).toList();
        return pauses != Grade.SLOW
                && strained.size() == 1
                && strained.getFirst().raft.grade(nowMillis) != Grade.GOOD;
    }

    /**
     * @param syncMillis how long the leader's own disk takes for the same entries
     */
    void confirmed(long tookMillis, long syncMillis, long nowMillis) {
        confirmedMillis = nowMillis;
        long limitMillis = client.limitMillis() + Diagnosis.SLOW_FACTOR * syncMillis;
        appends.record(tookMillis, limitMillis, nowMillis);
    }

    Fault work(long nowMillis) {
        return new Fault(node.id(), Kind.APPENDS, appends.grade(nowMillis));
    }

    /**
     * Returns the probes that are not good. Appends use the client port, and overrule its delays.
     */
    Stream<Fault> probes(long nowMillis) {
        Grade grade = client.grade(nowMillis);
        boolean isOverruled =
                grade != Grade.BROKEN
                        && grade != Grade.SILENT
                        && confirmedMillis > nowMillis - IDLE_MILLIS
                        && !appends.wasJustStrained(nowMillis);
        return Stream.of(
                        new Fault(node.id(), Kind.CLIENT, isOverruled ? Grade.GOOD : grade),
                        new Fault(node.id(), Kind.RAFT, raft.grade(nowMillis)))
                .filter(Fault::isBad);
    }

    boolean wasProbeJustLate(long nowMillis) {
        return client.delays.wasJustLate(nowMillis) || raft.delays.wasJustLate(nowMillis);
    }

    boolean wasJustLate(long nowMillis) {
        return wasProbeJustLate(nowMillis) || appends.wasJustLate(nowMillis);
    }

    boolean wasJustStrained(long nowMillis) {
        return Stream.of(client.delays, raft.delays, appends)
                .anyMatch(delays -> delays.wasJustStrained(nowMillis));
    }
}
