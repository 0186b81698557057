package io.walrus.node.segment.drain;

import io.walrus.node.storage.engine.WriteFault;
import io.walrus.node.task.SickNodes.Finding;
import io.walrus.node.task.Sickness;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The state of a node that may be sick or unable to write. It is drained only while enough other
 * nodes can take over, and each change waits until its reason has lasted, so that leadership does
 * not circle.
 *
 * <p>Not thread-safe. It does no I/O, and times come in as arguments.
 */
final class DrainPolicy {

    enum State {
        HEALTHY,
        /** It has a reason to be drained, and accepts no further leaders. */
        SUSPECT,
        DRAINED,
        /** It leads a limited number of partitions, which doubles while it has no delays. */
        PROBATION;

        boolean mayBecome(State next) {
            return switch (this) {
                case HEALTHY -> next == SUSPECT;
                case SUSPECT -> next != SUSPECT;
                case DRAINED -> next == PROBATION || next == HEALTHY;
                case PROBATION -> next == SUSPECT || next == HEALTHY;
            };
        }
    }

    /** A drain within this time after a return is a relapse, which doubles the next wait. */
    static final long RELAPSE_MILLIS = 300_000;

    /** Delays that end this soon after a drain have probably left with the node's work. */
    static final long BRIEF_MILLIS = 15_000;

    /** Long enough to learn whether the other nodes have the same trouble. */
    static final long SUSPECT_MILLIS = 900;

    /** Longer than an election, during which no node counts as live. */
    private static final long WAIT_MILLIS_MIN = 3_000;

    /** Only new work can show whether such a node has recovered, and clients pay for the trial. */
    private static final long UNPROVEN_WAIT_MILLIS_MIN = 150_000;

    private static final long WAIT_MILLIS_MAX = 1_800_000;
    private static final long WRITE_FAULT_WAIT_MILLIS_MAX = 60_000;

    /** A step of the probation takes twice as long if the node is not given all that it accepts. */
    private static final long STEP_MILLIS = 5_000;

    /**
     * The result of a {@link Diagnosis}.
     *
     * @param hasDelays whether the node has delays, even if they prove nothing yet
     * @param isReplaceable whether a majority serves promptly without it
     * @param hasLoad whether it has enough work for that to matter
     * @param isThrottled whether its own network may be why it sends much less than it did before
     */
    record Symptoms(
            Optional<Finding> finding,
            boolean hasDelays,
            boolean isReplaceable,
            boolean hasLoad,
            boolean isThrottled) {
        static final Symptoms NONE = new Symptoms(Optional.empty(), false, false, false, false);
    }

    /**
     * @param hasRoom whether the disk is well clear of full
     * @param successors the number of {@link #successors}
     * @param quorum how many nodes acknowledge an entry, with the default number of replicas
     * @param led how many partitions the node leads; needed only on probation
     * @param share how many partitions each node leads in a balanced cluster
     */
    record Facts(
            Optional<WriteFault> fault,
            boolean hasRoom,
            int successors,
            int quorum,
            Symptoms symptoms,
            int led,
            int share) {

        boolean callsForDrain() {
            return symptoms.finding().isPresent() || (fault.isPresent() && successors >= quorum);
        }

        /** A log that has stopped is of no use as a leader, unless there is no other. */
        boolean lacksSuccessors() {
            return successors < (fault.filter(WriteFault::stopsLog).isPresent() ? 1 : quorum);
        }
    }

    private final Lasting faulty = new Lasting();
    private final Lasting recovered = new Lasting();
    private final Lasting needed = new Lasting();
    private State state = State.HEALTHY;
    private long sinceMillis;
    private Optional<Finding> finding = Optional.empty();
    private boolean hadFault;
    private boolean mayBeCausedByWork;

    /** The backlog of a narrow link delays probes long after the work has left. */
    private boolean mayHaveBacklog;

    private long waitMillis = WAIT_MILLIS_MIN;
    private long relapseUntilMillis = Long.MIN_VALUE;

    /** 0 unless a probation has begun and is unfinished. */
    private int leadersMax;

    /**
     * Returns the nodes that are better leaders than one with that fault, in order. A full disk is
     * better than one that has failed or hangs, because it still stores cursors.
     */
    static List<Integer> successors(
            Optional<WriteFault> own, Map<Integer, Optional<WriteFault>> others) {
        boolean isFullBetter = own.filter(WriteFault::stopsLog).isPresent();
        return others.entrySet().stream()
                .filter(
                        other ->
                                other.getValue()
                                        .map(its -> isFullBetter && !its.stopsLog())
                                        .orElse(true))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
    }

    /** Call this regularly unless the node is healthy. */
    State update(Facts facts, long nowMillis) {
        faulty.update(facts.fault().isPresent(), nowMillis);
        State next =
                switch (state) {
                    case HEALTHY -> facts.callsForDrain() ? State.SUSPECT : state;
                    case SUSPECT -> whileSuspect(facts, nowMillis);
                    case DRAINED -> whileDrained(facts, nowMillis);
                    case PROBATION -> onProbation(facts, nowMillis);
                };
        if (next != state) {
            if (!state.mayBecome(next)) {
                throw new IllegalStateException(
                        "a node cannot go from %s to %s".formatted(state, next));
            }
            state = next;
            sinceMillis = nowMillis;
            leadersMax = next == State.HEALTHY ? 0 : leadersMax;
        }
        return state;
    }

    private State whileSuspect(Facts facts, long now) {
        if (!facts.callsForDrain()) {
            return leadersMax > 0 ? State.PROBATION : State.HEALTHY;
        }
        if (now - sinceMillis < SUSPECT_MILLIS) {
            return state;
        }
        finding = facts.symptoms().finding();
        hadFault = facts.fault().isPresent();
        mayBeCausedByWork = facts.symptoms().hasLoad() && finding.isPresent();
        mayHaveBacklog = facts.symptoms().isThrottled() && has(Sickness.LINK_SLOW);
        long waitMax = finding.isPresent() ? WAIT_MILLIS_MAX : WRITE_FAULT_WAIT_MILLIS_MAX;
        waitMillis = now < relapseUntilMillis ? Math.min(waitMax, 2 * waitMillis) : WAIT_MILLIS_MIN;
        recovered.update(false, now);
        needed.update(false, now);
        return State.DRAINED;
    }

    private State whileDrained(Facts facts, long now) {
        boolean isSick = facts.symptoms().finding().isPresent();
        boolean hasFault = facts.fault().isPresent();
        // A write fault hides a sickness, but does not end it.
        finding = isSick ? facts.symptoms().finding() : finding;
        hadFault |= hasFault;
        boolean outlastsWork = isSick && !mayHaveBacklog && now - sinceMillis >= BRIEF_MILLIS;
        mayBeCausedByWork &= !hasFault && !outlastsWork && !has(Sickness.LINK_BROKEN);
        recovered.update(!isSick && !hasFault && (facts.hasRoom() || !hadFault), now);
        boolean isNeeded =
                (finding.isPresent() && !hasFault)
                        ? !facts.symptoms().isReplaceable()
                        : facts.lacksSuccessors();
        needed.update(isNeeded && !isSick, now);
        long wait = Math.max(waitMillis, mayBeCausedByWork ? UNPROVEN_WAIT_MILLIS_MIN : 0);
        if (recovered.hasLasted(wait, now)) {
            waitMillis = wait;
            relapseUntilMillis = now + RELAPSE_MILLIS;
            leadersMax = 1;
            return finding.isPresent() ? State.PROBATION : State.HEALTHY;
        }
        return needed.hasLasted(WAIT_MILLIS_MIN, now) ? State.HEALTHY : state;
    }

    private State onProbation(Facts facts, long now) {
        relapseUntilMillis = now + RELAPSE_MILLIS;
        if (facts.callsForDrain()) {
            return State.SUSPECT;
        }
        needed.update(!facts.symptoms().isReplaceable(), now);
        if (needed.hasLasted(WAIT_MILLIS_MIN, now)) {
            return State.HEALTHY;
        }
        if (facts.symptoms().hasDelays()) {
            sinceMillis = now;
        } else if (now - sinceMillis >= (facts.led() >= leadersMax ? 1 : 2) * STEP_MILLIS) {
            if (leadersMax >= facts.share()) {
                return State.HEALTHY;
            }
            leadersMax *= 2;
            sinceMillis = now;
        }
        return state;
    }

    private boolean has(Sickness sickness) {
        return finding.filter(found -> found.sickness() == sickness).isPresent();
    }

    /** Lets an operator end a long wait. The node stays drained for as long as it is sick. */
    void shortenWait() {
        waitMillis = WAIT_MILLIS_MIN;
        mayBeCausedByWork = false;
    }

    State state() {
        return state;
    }

    /** Returns why the node is drained, unless it only cannot write. */
    Optional<Finding> finding() {
        return finding.filter(found -> state == State.DRAINED);
    }

    /**
     * Returns how many partitions the node may lead, if that is limited. A drained node announces
     * its first step early, so that its peers know it at the return.
     */
    Optional<Integer> limit() {
        return switch (state) {
            case HEALTHY -> Optional.empty();
            case SUSPECT -> Optional.of(0);
            case DRAINED -> finding.map(sick -> 1);
            case PROBATION -> Optional.of(leadersMax);
        };
    }

    /** Whether a write fault has lasted long enough to act on it. */
    boolean isFaultSettled(long nowMillis) {
        return faulty.hasLasted(SUSPECT_MILLIS, nowMillis);
    }

    /** A condition, and since when it has been true. */
    private static final class Lasting {
        private boolean isTrue;
        private long sinceMillis;

        void update(boolean isTrueNow, long nowMillis) {
            sinceMillis = isTrue ? sinceMillis : nowMillis;
            isTrue = isTrueNow;
        }

        boolean hasLasted(long millis, long nowMillis) {
            return isTrue && nowMillis - sinceMillis >= millis;
        }
    }
}
