package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.Takes;
import io.walrus.internal.wire.TakeOrigin;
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
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.Collections;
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
    CompletionStage<List<Buffer>> answer(GroupCommand.TakeAny any, Requester requester) {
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
        return new Round(take, untilGrown)
                .start(partitions)
                .thenCompose(
                        reply ->
                                reply.isEmpty() && hasGrown.getAsBoolean()
                                        ? answer(restOf(any, startNanos), requester)
                                        : CompletableFuture.completedStage(reply));
    }

    private GroupCommand.TakeAny restOf(GroupCommand.TakeAny any, long startNanos) {
        long waitedMillis = TimeUnit.NANOSECONDS.toMillis(clockNanos.getAsLong() - startNanos);
        return new GroupCommand.TakeAny(
                Takes.withWait(any.take(), any.waitMillis() - waitedMillis), any.first());
    }

    /** Waits in the partitions that the topic has now. */
    private final class Round {
        private final GroupCommand.Take take;
        private final Requester requester;
        private final WorkQueues.Wait wait;
        private final CompletableFuture<List<Buffer>> reply = new CompletableFuture<>();
        private volatile @Nullable RefusedException refusal;

        Round(GroupCommand.Take take, Requester requester) {
            this.take = take;
            this.requester = requester;
            this.wait = queues.newWait(requester);
        }

        CompletionStage<List<Buffer>> start(List<TopicMetadata> partitions) {
            Stages.onSuccess(
                    wait.start(partitions.stream().map(Source::new).toList(), 1, take.waitMillis()),
                    ended -> Stages.complete(reply, List.of(), refusal));
            return reply;
        }

        private final class Source implements WorkQueues.Source {
            private final TopicMetadata partition;

            Source(TopicMetadata partition) {
                this.partition = partition;
            }

            /** The line is shared by all incarnations of the group, so it needs no id. */
            @Override
            public WorkQueue queue() {
                return queueWithId(0);
            }

            private WorkQueue queueWithId(long id) {
                return new WorkQueue(StoredTopic.of(partition), take.group(), id);
            }

            /** Asking for the report creates a group that the partition inherits. */
            @Override
            public CompletionStage<List<Buffer>> attempt() {
                return WorkQueue.find(metadata.view(), partition, take.group())
                        .map(this::takeFrom)
                        .orElseGet(
                                () ->
                                        plane.group(StoredTopic.of(partition), take.group())
                                                .thenCompose(
                                                        report ->
                                                                takeFrom(
                                                                        queueWithId(
                                                                                report
                                                                                        .groupId()))));
            }

            private CompletionStage<List<Buffer>> takeFrom(WorkQueue queue) {
                // The origin is an element of the reply too.
                int entriesMax = Math.min(take.maxEntries(), Command.BATCH_ENTRIES_MAX - 1);
                var options = new TakeOptions(entriesMax, take.maxBytes(), take.holdMillis(), true);
                return queues.take(queue, options, requester)
                        .thenApply(entries -> deliver(queue, entries));
            }

            private List<Buffer> deliver(WorkQueue queue, List<Buffer> entries) {
                if (!entries.isEmpty()) {
                    var origin = new TakeOrigin(partition.partition(), partition.id(), queue.id());
                    if (!reply.complete(origin.with(entries))) {
                        var unused = queues.giveBack(queue, GroupRequests.unhandled(entries), 0);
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
