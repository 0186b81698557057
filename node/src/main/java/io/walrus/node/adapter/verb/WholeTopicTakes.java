package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.Takes;
import io.walrus.internal.wire.TakenPart;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.operation.routed.RoutedQueues;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers TAKEANY, which waits in the queue of each partition. Entries are either sent or given
 * back. Any thread may call; nothing blocks.
 */
public final class WholeTopicTakes {

    private final DataPlane plane;
    private final RoutedQueues queues;
    private final MetadataService metadata;
    private final LongSupplier clockNanos;

    public WholeTopicTakes(
            DataPlane plane,
            RoutedQueues queues,
            MetadataService metadata,
            LongSupplier clockNanos) {
        this.plane = plane;
        this.queues = queues;
        this.metadata = metadata;
        this.clockNanos = clockNanos;
    }

    /**
     * Completes with the elements of the reply. It has none only if all partitions are empty, so
     * the request starts again when the topic grows.
     */
    CompletionStage<List<Buffer>> answer(
            GroupCommand.TakeAny any, Fields fields, Requester requester) {
        GroupCommand.Take take = any.take();
        var partitions = new ArrayList<>(metadata.view().partitionsOf(take.topic()));
        if (partitions.isEmpty()) {
            return Refusals.failed(Reply.Err.unknownTopic(take.topic()));
        }
        if (take.waitMillis() > 0 && !queues.hasRoomToWaitIn(partitions.size())) {
            return Refusals.failed(
                    ErrorCode.BUSY,
                    "this node has too many waiting workers for one in %d partitions; use TAKER in each of them"
                            .formatted(partitions.size()));
        }
        Collections.rotate(partitions, -(any.first() % partitions.size()));
        long startNanos = clockNanos.getAsLong();
        BooleanSupplier hasGrown =
                () ->
                        metadata.view()
                                .topic(take.topic())
                                .filter(now -> now.partitions() > partitions.size())
                                .isPresent();
        var untilGrown =
                Requester.of(
                        () -> requester.isConnected() && !hasGrown.getAsBoolean(),
                        requester::chargedUser,
                        requester::awaitStore);
        return new Round(take, partsOf(take, fields, partitions), untilGrown)
                .start(partitions)
                .thenCompose(
                        reply ->
                                reply.isEmpty() && hasGrown.getAsBoolean()
                                        ? answer(restOf(any, startNanos), fields, requester)
                                        : CompletableFuture.completedStage(reply));
    }

    /**
     * Returns the number of partitions to ask at once. Those that are known to be empty do not
     * count, so that a burst in an idle topic gets the whole limits.
     */
    private int partsOf(GroupCommand.Take take, Fields fields, List<TopicMetadata> partitions) {
        long allowed =
                Math.min(
                        fields.numberOr(KnownFields.PARTS, 1),
                        Math.min(TakenPart.COUNT_MAX, take.maxEntries()));
        if (allowed <= 1) {
            return 1;
        }
        long candidates =
                partitions.stream()
                        .filter(partition -> !queues.isWatched(queueOf(partition, take, 0)))
                        .limit(allowed)
                        .count();
        return (int) Math.max(1, candidates);
    }

    private static WorkQueue queueOf(TopicMetadata partition, GroupCommand.Take take, long id) {
        return new WorkQueue(StoredTopic.of(partition), take.group(), id);
    }

    private GroupCommand.TakeAny restOf(GroupCommand.TakeAny any, long startNanos) {
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - startNanos);
        return new GroupCommand.TakeAny(
                Takes.withWait(any.take(), any.waitMillis() - waitedMillis), any.first());
    }

    /**
     * Waits in the partitions that the topic has now. The first entries end the waiting, and the
     * reply includes those of the attempts that are in flight. The lock guards the parts.
     */
    private final class Round {
        private final GroupCommand.Take take;
        private final int partsMax;
        private final Requester requester;
        private final WorkQueues.Wait wait;
        private final List<TakenPart> parts = new ArrayList<>();
        private long takenBytes;
        private boolean hasReplied;
        private volatile @Nullable RefusedException refusal;

        Round(GroupCommand.Take take, int partsMax, Requester requester) {
            this.take = take;
            this.partsMax = partsMax;
            this.requester = requester;
            this.wait = queues.newWait(requester);
        }

        CompletionStage<List<Buffer>> start(List<TopicMetadata> partitions) {
            List<Source> sources = partitions.stream().map(Source::new).toList();
            return wait.start(sources, partsMax, take.waitMillis())
                    .thenApply(ended -> reply(partitions));
        }

        /** The parts keep the order of the turns, so that the next request can follow the last. */
        private synchronized List<Buffer> reply(List<TopicMetadata> inTurn) {
            hasReplied = true;
            RefusedException last = refusal;
            if (parts.isEmpty() && last != null) {
                throw last;
            }
            int first = inTurn.get(0).partition();
            parts.sort(
                    Comparator.comparingInt(
                            part -> Math.floorMod(part.partition() - first, inTurn.size())));
            return TakenPart.encode(parts);
        }

        /** An entry may be larger than its part of the limit, but only one may exceed all of it. */
        private synchronized boolean add(TakenPart part) {
            long bytes =
                    part.entries().stream().mapToLong(one -> Receipt.payloadOf(one).length()).sum();
            boolean fits =
                    parts.isEmpty()
                            || (parts.size() < partsMax && takenBytes + bytes <= take.maxBytes());
            if (hasReplied || !fits) {
                return false;
            }
            parts.add(part);
            takenBytes += bytes;
            return true;
        }

        private final class Source implements WorkQueues.Source {
            private final TopicMetadata partition;

            Source(TopicMetadata partition) {
                this.partition = partition;
            }

            /** The line is shared by all incarnations of the group, so it needs no id. */
            @Override
            public WorkQueue queue() {
                return queueOf(partition, take, 0);
            }

            @Override
            public CompletionStage<List<Buffer>> attempt() {
                return WorkQueue.find(metadata.view(), partition, take.group())
                        .map(this::takeFrom)
                        .orElseGet(this::takeFromInherited);
            }

            /** Asking for the report creates a group that the partition inherits. */
            private CompletionStage<List<Buffer>> takeFromInherited() {
                return plane.group(StoredTopic.of(partition), take.group())
                        .thenCompose(
                                report -> takeFrom(queueOf(partition, take, report.groupId())));
            }

            private CompletionStage<List<Buffer>> takeFrom(WorkQueue queue) {
                // The origins are an element of the reply too.
                int entriesMax = Math.min(take.maxEntries(), Command.BATCH_ENTRIES_MAX - 1);
                var options =
                        new TakeOptions(
                                entriesMax / partsMax,
                                Math.max(1, take.maxBytes() / partsMax),
                                take.holdMillis(),
                                true);
                return queues.take(queue, options, requester)
                        .thenApply(entries -> deliver(queue, entries));
            }

            private List<Buffer> deliver(WorkQueue queue, List<Buffer> entries) {
                if (!entries.isEmpty()) {
                    if (!add(
                            new TakenPart(
                                    partition.partition(), partition.id(), queue.id(), entries))) {
                        var _ = queues.giveBack(queue, GroupRequests.unhandled(entries), 0);
                    }
                    wait.end();
                }
                return entries;
            }

            @Override
            public void onRefused(RefusedException refused) {
                refusal = refused;
            }
        }
    }
}
