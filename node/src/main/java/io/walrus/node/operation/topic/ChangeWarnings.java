package io.walrus.node.operation.topic;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Logs the guarantees that a change of settings ends. A topic that never had an entry has nothing
 * to lose, so setting it up in several requests causes no warning.
 *
 * <p>Call this before the proposal, which may take effect although its outcome stays unknown. The
 * change does not wait for the log line. Any thread may call; nothing blocks.
 */
public final class ChangeWarnings {

    private static final int IN_FLIGHT_MAX = 64;

    private final Function<StoredTopic, CompletionStage<Long>> endOffsets;

    /**
     * @param endOffsets asks a partition's leader, because the metadata does not count the entries
     *     of an open segment
     */
    public ChangeWarnings(Function<StoredTopic, CompletionStage<Long>> endOffsets) {
        this.endOffsets = endOffsets;
    }

    /** Logs what these commands end in a topic, or in all topics if they name none. */
    public void log(ClusterMetadata before, List<MetadataCommand> commands) {
        if (!commands.isEmpty()) {
            log(before, commands.get(0).about().orElse(""), EndedGuarantee.of(before, commands));
        }
    }

    void log(ClusterMetadata before, String topic, List<EndedGuarantee> ended) {
        if (!ended.isEmpty()) {
            Stages.onComplete(
                    isNew(before, topic),
                    isNew -> EndedGuarantee.log(isNew ? Level.INFO : Level.WARNING, ended),
                    unknown -> EndedGuarantee.log(Level.WARNING, ended));
        }
    }

    private CompletionStage<Boolean> isNew(ClusterMetadata view, String topic) {
        List<TopicMetadata> partitions = topic.isEmpty() ? List.of() : view.partitionsOf(topic);
        boolean mayBeNew =
                !partitions.isEmpty()
                        && partitions.stream()
                                .allMatch(one -> one.lastSegment().baseOffset().orElse(-1) == 0);
        CompletionStage<Boolean> result = CompletableFuture.completedStage(mayBeNew);
        for (int from = 0; from < partitions.size(); from += IN_FLIGHT_MAX) {
            var some = partitions.subList(from, Math.min(partitions.size(), from + IN_FLIGHT_MAX));
            result =
                    result.thenCompose(
                            soFar ->
                                    soFar
                                            ? areEmpty(some)
                                            : CompletableFuture.completedStage(false));
        }
        return result;
    }

    private CompletionStage<Boolean> areEmpty(List<TopicMetadata> partitions) {
        return Stages.<TopicMetadata, Long>each(
                        partitions, one -> endOffsets.apply(StoredTopic.of(one)))
                .thenApply(ends -> ends.stream().allMatch(end -> end == 0));
    }
}
