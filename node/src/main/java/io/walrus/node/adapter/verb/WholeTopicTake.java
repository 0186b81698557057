package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.wire.TakeOrigin;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.group.TakeOptions;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.plane.WorkQueue;
import io.walrus.node.operation.plane.WorkQueues;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Requester;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Answers one TAKEANY, which waits in the queue of each partition. Entries are either sent or given
 * back. Any thread may call; nothing blocks.
 */
final class WholeTopicTake {

    private final DataPlane plane;
    private final MetadataService metadata;
    private final GroupCommand.Take take;
    private final List<TopicMetadata> partitions;
    private final Requester requester;
    private final WorkQueues.Wait wait;
    private final CompletableFuture<List<Buffer>> reply = new CompletableFuture<>();
    private volatile @Nullable RefusedException refusal;

    /**
     * @param partitions in the order in which they are asked
     */
    WholeTopicTake(
            DataPlane plane,
            MetadataService metadata,
            GroupCommand.Take take,
            List<TopicMetadata> partitions,
            Requester requester) {
        this.plane = plane;
        this.metadata = metadata;
        this.take = take;
        this.partitions = partitions;
        this.requester = requester;
        this.wait = plane.queues().newWait(requester);
    }

    /** Completes with the elements of the reply. It has none only if all partitions are empty. */
    CompletionStage<List<Buffer>> start() {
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
                                                                            report.groupId()))));
        }

        private CompletionStage<List<Buffer>> takeFrom(WorkQueue queue) {
            // The origin is an element of the reply too.
            int entriesMax = Math.min(take.maxEntries(), Command.BATCH_ENTRIES_MAX - 1);
            var options = new TakeOptions(entriesMax, take.maxBytes(), take.holdMillis(), true);
            return plane.queues()
                    .take(queue, options, requester)
                    .thenApply(entries -> deliver(queue, entries));
        }

        private List<Buffer> deliver(WorkQueue queue, List<Buffer> entries) {
            if (!entries.isEmpty()) {
                var origin = new TakeOrigin(partition.partition(), partition.id(), queue.id());
                if (!reply.complete(origin.with(entries))) {
                    var unused =
                            plane.queues().giveBack(queue, GroupRequests.unhandled(entries), 0);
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
