package io.walrus.node.peer.probe;

import io.walrus.node.peer.probe.RoundTrips.Grade;
import io.walrus.node.task.SickNodes;
import io.walrus.node.task.Sickness;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Optional;

/**
 * What a node says about itself and its links. Nodes exchange it as JSON, so the names of its
 * components and constants must not change.
 *
 * @param sequence grows with each report of one boot
 * @param faults its links that are not good
 * @param flags the names of its {@link Flag}s, as text because a later release may add some
 * @param sickness the label of its verdict on itself, or empty
 * @param detail the evidence for that verdict, for operators
 */
record LinkReport(
        int node,
        long boot,
        long sequence,
        @OmitEmpty List<Fault> faults,
        @OmitEmpty List<String> flags,
        @OmitEmpty String sickness,
        @OmitEmpty String detail) {

    enum Port {
        CLIENT,
        RAFT
    }

    record Fault(int peer, Port port, Grade grade) {}

    enum Flag {
        METADATA_LEADER,
        /** It has just started or been cut off, so its connections may not be open yet. */
        RECONNECTING,
        /** Its own load or pauses explain late replies. */
        BUSY,
        /** It has seen a late reply, and asks its peers to probe more often. */
        ALERT,
        /** It asks its peers to measure their syncs, for comparison. */
        SLOW_SYNCS,
        CANNOT_WRITE,
        /** An operator or a planned stop has drained it. */
        LEAVING
    }

    boolean has(Flag flag) {
        return flags.contains(flag.name());
    }

    boolean isUnfit() {
        return !sickness.isEmpty() || has(Flag.CANNOT_WRITE);
    }

    Optional<SickNodes.Finding> finding() {
        return Sickness.labelled(sickness)
                .map(known -> new SickNodes.Finding(known, detail, has(Flag.LEAVING)));
    }
}
