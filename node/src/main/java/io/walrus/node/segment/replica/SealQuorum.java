package io.walrus.node.segment.replica;

import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentState;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Has replicas get all entries of a segment and seal it, and collects those that have. Any thread;
 * the lock guards the list.
 */
final class SealQuorum {

    /** How long a slower replica is waited for when enough have sealed; it is copied to later. */
    private static final long GRACE_MILLIS = 50;

    /** A live target may never seal, for example with a full disk. */
    private static final long SPARES_AFTER_MILLIS = 2_000;

    /**
     * After a report of damage, the time that other replicas get before the count is found anew.
     */
    private static final long DAMAGED_MILLIS = 500;

    /**
     * After this time without progress, a source that is not live is presumed dead. It is longer
     * than the wait for spares, because a drained source may only be waiting for one.
     */
    private static final long SOURCE_SILENCE_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

    private static final long WATCH_MILLIS = 200;
    private static final long MILLIS_MAX = 20_000;

    /**
     * The nodes that are to seal a segment.
     *
     * @param first asked at once; the source is among them
     * @param spares asked if too few of the first ones seal in time. They are looked up repeatedly,
     *     because no node counts as live during an election
     * @param needed how many of them must
     * @param isLive whether a node has a lease and is not drained
     */
    record Targets(
            List<Replica> first, Supplier<List<Replica>> spares, int needed, IntPredicate isLive) {}

    private final ReplicaLinks links;
    private final StoredSegment segment;
    private final long count;
    private final int source;
    private final Targets targets;
    private final Stalls.Work work;
    private final SegmentState state;
    private final List<Replica> sealed = new ArrayList<>();
    private final Map<Replica, String> lastAnswers = new ConcurrentHashMap<>();
    private final Map<Replica, CopyProgress> copies = new ConcurrentHashMap<>();
    private final Set<Replica> askedSpares = ConcurrentHashMap.newKeySet();
    private final CompletableFuture<List<Replica>> done = new CompletableFuture<>();
    private volatile long progressNanos;

    private SealQuorum(
            ReplicaLinks links,
            StoredSegment segment,
            SegmentState state,
            long count,
            int source,
            Targets targets,
            Stalls.Work work) {
        this.links = links;
        this.segment = segment;
        this.count = count;
        this.source = source;
        this.targets = targets;
        this.work = work;
        this.state = state;
        this.progressNanos = links.scheduler().nanoTime();
    }

    /**
     * @param state the segment's state when the count was found; a change of it ends the attempt
     * @param source a node that has the entries
     * @param work is told of failures and progress
     * @return those that have sealed it, once they are enough; fails if they never are, and with
     *     {@code DAMAGED} if damage is the reason
     */
    static CompletionStage<List<Replica>> of(
            ReplicaLinks links,
            StoredSegment segment,
            SegmentState state,
            long count,
            int source,
            Targets targets,
            Stalls.Work work) {
        var quorum = new SealQuorum(links, segment, state, count, source, targets, work);
        targets.first().forEach(quorum::ask);
        Runnable noSpares = links.scheduler().scheduleTimeout(SPARES_AFTER_MILLIS, quorum::watch);
        Runnable noLimit =
                links.scheduler().scheduleTimeout(MILLIS_MAX, () -> quorum.fail(ErrorCode.UNKNOWN));
        quorum.done.whenComplete(
                (holders, failure) -> {
                    noSpares.run();
                    noLimit.run();
                });
        return quorum.done;
    }

    /** Ends an attempt that was overtaken, even if no replica is left whose reply would end it. */
    private void watch() {
        if (isOver() || hasLostSource()) {
            fail(ErrorCode.UNKNOWN);
        } else {
            askSpares();
            links.scheduler().schedule(WATCH_MILLIS, this::watch);
        }
    }

    /** The next attempt may agree on a count without that node, or else reports the wait for it. */
    private boolean hasLostSource() {
        return source != links.self()
                && !targets.isLive().test(source)
                && links.scheduler().nanoTime() - progressNanos >= SOURCE_SILENCE_NANOS_MAX;
    }

    private void askSpares() {
        targets.spares().get().stream().filter(askedSpares::add).forEach(this::ask);
    }

    private void ask(Replica target) {
        links.outageQueue(target.node())
                .repeat(
                        () -> links.copy(target.node(), segment, count, source),
                        this::isOver,
                        failure -> refused(target, failure))
                .whenComplete(
                        (reply, abandoned) -> {
                            if (abandoned == null) {
                                add(target);
                            } else {
                                fail(ErrorCode.UNKNOWN);
                            }
                        });
    }

    /**
     * Also if the topic was deleted, or the segment was offloaded, taken over or sealed by another
     * node.
     */
    private boolean isOver() {
        return done.isDone()
                || links.isObsolete(segment)
                || links.known(segment).filter(known -> known.state() == state).isEmpty();
    }

    private void refused(Replica target, Throwable failure) {
        Reply.Err err = Refusals.of(failure);
        lastAnswers.put(target, err.message());
        if (new RefusedException(err).is(Reason.COPYING)) {
            if (copies.computeIfAbsent(target, _ -> new CopyProgress()).advancesWith(err)) {
                progressNanos = links.scheduler().nanoTime();
                work.progressed();
            }
            return;
        }
        // This node may not know yet that the topic was deleted.
        if (err.code() != ErrorCode.NO_TOPIC) {
            ReplicaLinks.refusalIn(failure).ifPresent(work::failed);
        }
        if (err.code() == ErrorCode.DAMAGED) {
            askSpares();
            links.scheduler().schedule(DAMAGED_MILLIS, () -> fail(ErrorCode.DAMAGED));
        }
    }

    private void add(Replica target) {
        int have;
        synchronized (this) {
            sealed.add(target);
            have = sealed.size();
        }
        if (have >= Math.max(targets.needed(), targets.first().size())) {
            finish();
        } else if (have == targets.needed()) {
            if (awaitsOnlySilentNodes()) {
                finish();
            } else {
                links.scheduler().schedule(GRACE_MILLIS, this::finish);
            }
        }
    }

    private boolean awaitsOnlySilentNodes() {
        List<Replica> have = sealed();
        return targets.first().stream()
                .allMatch(target -> have.contains(target) || links.isSilent(target.node()));
    }

    private void finish() {
        done.complete(sealed());
    }

    private synchronized List<Replica> sealed() {
        return List.copyOf(sealed);
    }

    private void fail(ErrorCode code) {
        if (done.isDone()) {
            return;
        }
        List<Replica> have = sealed();
        if (have.size() >= targets.needed()) {
            finish();
            return;
        }
        have.forEach(lastAnswers::remove);
        String answers =
                lastAnswers.isEmpty()
                        ? "no other replica has answered"
                        : String.join("; ", lastAnswers.values());
        done.completeExceptionally(
                new RefusedException(
                        code,
                        "expected %d replicas with all %d entries of %s, found %d; %s"
                                .formatted(
                                        targets.needed(), count, segment, have.size(), answers)));
    }
}
