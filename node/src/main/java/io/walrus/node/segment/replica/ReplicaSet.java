package io.walrus.node.segment.replica;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Replica;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.storage.copy.ReplicaStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.write.DurableQuorum;
import io.walrus.node.storage.write.ReplicaFeed;
import io.walrus.node.task.FailureLog;
import io.walrus.node.task.MemoryBudget;
import io.walrus.node.task.Retry;
import io.walrus.node.task.Scheduler;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The other replicas of one open segment that this node leads: sends them its entries and the
 * shared cursor, and tells the quorum what they have. Any thread; nothing blocks.
 */
final class ReplicaSet implements ReplicaFeed {

    private static final long CURSOR_RETRY_MILLIS = 50;

    private final StoredSegment segment;
    private final SegmentMetadata known;
    private final DurableQuorum quorum;
    private final ReplicaLinks links;
    private final Map<Replica, ReplicaSender> senders = new LinkedHashMap<>();
    private final Scheduler clock;
    private final Retry cursorRetry;
    private final Map<Replica, FailureLog> cursorFailures = new HashMap<>();

    /** Since when each replica has left a cursor position unconfirmed. */
    private final Map<Replica, Long> cursorSentNanos = new ConcurrentHashMap<>();

    private volatile boolean isClosed;

    /**
     * @param self the node that leads the segment
     */
    ReplicaSet(
            int self,
            StoredSegment segment,
            SegmentMetadata known,
            DurableQuorum quorum,
            ReplicaStore log,
            ReplicaLinks links,
            MemoryBudget budget) {
        this.segment = segment;
        this.known = known;
        this.quorum = quorum;
        this.links = links;
        this.clock = links.scheduler();
        this.cursorRetry = Retry.every(clock, CURSOR_RETRY_MILLIS);
        for (Replica replica : known.copies()) {
            if (replica.node() != self) {
                senders.put(
                        replica,
                        new ReplicaSender(
                                links.lineTo(replica.node(), segment, known.epoch(), log),
                                count -> quorum.durable(replica.node(), count),
                                clock,
                                failuresOf(segment.toString(), replica),
                                budget));
                cursorFailures.put(
                        replica, failuresOf("the shared cursor of " + segment.topic(), replica));
            }
        }
    }

    private static FailureLog failuresOf(String what, Replica replica) {
        return new FailureLog(() -> "sending %s to node %d".formatted(what, replica.node()));
    }

    @Override
    public void written(long offset, List<ByteBuffer> entries, Instant appendedAt) {
        List<Buffer> copies =
                links.takesPacks()
                        ? List.of(TimedEntry.pack(appendedAt.toEpochMilli(), entries))
                        : TimedEntry.writeAll(appendedAt.toEpochMilli(), entries);
        long bytes = 0;
        for (Buffer copy : copies) {
            bytes += copy.length();
        }
        for (ReplicaSender sender : senders.values()) {
            sender.written(offset, copies, bytes);
        }
    }

    /**
     * Has the place of the shared cursor stored by enough replicas; this node has it already. Tries
     * again until then; fails when the segment is no longer led here.
     */
    CompletionStage<Void> moveCursor(CursorPosition place) {
        var done = new CompletableFuture<Void>();
        var answers = new AnswerCount(known.ackQuorum() - 1, done);
        for (Replica replica : senders.keySet()) {
            sendCursor(replica, place, answers);
        }
        return done;
    }

    private void sendCursor(Replica replica, CursorPosition place, AnswerCount answers) {

        FailureLog log = cursorFailures.get(replica);
        cursorSentNanos.putIfAbsent(replica, clock.nanoTime());
        cursorRetry
                .run(
                        () -> links.storeCursor(replica.node(), segment, known.epoch(), place),
                        () -> answers.isDone() || isClosed,
                        failure -> ReplicaLinks.refusalIn(failure).ifPresent(log::failed))
                .whenComplete(
                        (stored, abandoned) -> {
                            cursorSentNanos.remove(replica);
                            if (abandoned == null) {
                                log.succeeded();
                                answers.add();
                            } else if (!answers.isDone()) {
                                answers.fail(
                                        Reason.NOT_LEADER.refusal(
                                                "this node no longer leads " + segment));
                            }
                        });
    }

    /** The longest time for which so many replicas have confirmed nothing that no ack can come. */
    long stalledNanos() {
        long[] silent = senders.keySet().stream().mapToLong(this::silentNanos).sorted().toArray();
        return silent[known.ackQuorum() - 2];
    }

    /** The nodes that have confirmed nothing for longer than that. */
    Set<Integer> silentFor(long nanos) {
        return senders.keySet().stream()
                .filter(replica -> silentNanos(replica) > nanos)
                .map(Replica::node)
                .collect(Collectors.toSet());
    }

    private long silentNanos(Replica replica) {
        Long sent = cursorSentNanos.get(replica);
        return Math.max(
                senders.get(replica).silentNanos(), sent == null ? 0 : clock.nanoTime() - sent);
    }

    SegmentMetadata known() {
        return known;
    }

    /** The followers that lag behind this leader. */
    List<Integer> lagging() {
        return senders.keySet().stream()
                .filter(replica -> senders.get(replica).isLagging())
                .map(Replica::node)
                .toList();
    }

    void expectRefusals() {
        senders.values().forEach(ReplicaSender::expectRefusals);
    }

    void close() {
        isClosed = true;
        senders.forEach(
                (replica, sender) -> {
                    sender.close();
                    links.outageQueue(replica.node()).forget(segment);
                });
    }
}
