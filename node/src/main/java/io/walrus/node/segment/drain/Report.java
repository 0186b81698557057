package io.walrus.node.segment.drain;

import io.walrus.node.segment.drain.Delays.Grade;
import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import io.walrus.report.ReportJson.Key;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Optional;

/**
 * What a node says about itself and its peers. Nodes exchange it as JSON, so the names of its
 * components and constants must not change.
 *
 * @param sequence grows with each report of one boot
 * @param faults its probes that are not good
 * @param flags the names of its {@link Flag}s, as text because a later release may add some
 * @param sickness the label of its verdict on itself, or empty
 * @param detail the evidence for that verdict, for operators
 * @param work empty if the report comes from 0.6.0, or such a node has relayed it
 * @param leadersMax how many partitions it accepts as a leader, if that is limited
 */
record Report(
        int node,
        long boot,
        long sequence,
        @OmitEmpty List<Fault> faults,
        @OmitEmpty List<String> flags,
        @OmitEmpty String sickness,
        @OmitEmpty String detail,
        Optional<Work> work,
        Optional<Integer> leadersMax) {

    /** What a node times. */
    enum Kind {
        /** Probes of a peer's client port. */
        CLIENT,
        /** Probes of a peer's Raft port. */
        RAFT,
        /** The appends that a peer confirms as its follower. */
        APPENDS,
        /** Its own syncs. */
        SYNCS,
        /** Its own timers and event loops. */
        PAUSES
    }

    record Fault(int peer, @Key("port") Kind kind, Grade grade) {

        boolean isBad() {
            return grade != Grade.GOOD;
        }
    }

    /**
     * @param faults the kinds other than probes that are not good
     * @param syncMillis empty if its disk is idle
     * @param sentRate the bytes per second that its followers confirm, its readers get, and it
     *     forwards
     * @param diskRate the bytes per second that it writes and reads
     * @param requestRate the reads and appends per second that it serves or forwards, since even
     *     the smallest needs the processor
     * @param writeFault the label of the reason why it cannot write, or empty
     */
    record Work(
            @OmitEmpty List<Fault> faults,
            Optional<Long> syncMillis,
            long sentRate,
            long diskRate,
            long requestRate,
            @OmitEmpty String writeFault) {
        static final Work UNKNOWN = new Work(List.of(), Optional.empty(), 0, 0, 0, "");
    }

    enum Flag {
        METADATA_LEADER,
        /** It has just started or been cut off, so its connections may not be open yet. */
        RECONNECTING,
        /** Its own load explains late replies. */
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

    /** A node of 0.6.0 does not say why it cannot write, so it counts as no better than any. */
    Optional<WriteFault> writeFault() {
        return has(Flag.CANNOT_WRITE)
                ? WriteFault.labelled(measured().writeFault())
                        .or(() -> Optional.of(WriteFault.LOG_FAILED))
                : Optional.empty();
    }

    Work measured() {
        return work.orElse(Work.UNKNOWN);
    }

    /** Grades its own syncs or pauses. */
    Grade gradeOf(Kind kind) {
        return measured().faults().stream()
                .filter(fault -> fault.kind() == kind)
                .map(Fault::grade)
                .findFirst()
                .orElse(Grade.GOOD);
    }

    boolean isPausing() {
        return gradeOf(Kind.PAUSES) == Grade.SLOW;
    }

    Optional<Finding> finding() {
        return Sickness.labelled(sickness)
                .map(known -> new Finding(known, detail, has(Flag.LEAVING)));
    }
}
