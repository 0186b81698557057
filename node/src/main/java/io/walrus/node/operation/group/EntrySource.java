package io.walrus.node.operation.group;

import io.walrus.internal.WholeBatch;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.read.EntryCollector;
import io.walrus.node.segment.read.EntryForm;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.segment.read.TopicReads;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads entries of one topic, on whichever node has them. A group's own state is read as plain
 * payloads, and everything else as encoded {@link io.walrus.protocol.StoredRecord}s.
 */
@FunctionalInterface
public interface EntrySource {

    /** The maximum number of entries that a group reads at once. */
    int ENTRIES_MAX = 2_000;

    /** The maximum number of bytes that a group reads at once, unless a single entry is larger. */
    int BYTES_MAX = 1 << 20;

    /**
     * Reads like {@link TopicReads#collect}. Only a segment that an operator has given up ends a
     * read as lost. At a missing one, the read fails with {@code NO_LEADER}, so the group waits.
     *
     * @param whole selects the batches that are returned as one entry each; null for none
     */
    CompletionStage<ReadBatch> read(
            CursorPosition from,
            int entriesMax,
            int bytesMax,
            @Nullable Predicate<WholeBatch> whole);

    /** Reads single entries. */
    default CompletionStage<ReadBatch> read(CursorPosition from, int entriesMax, int bytesMax) {
        return read(from, entriesMax, bytesMax, null);
    }

    /** Returns the source for one incarnation of a topic. */
    static EntrySource of(
            TopicReads reads, MetadataService metadata, StoredTopic topic, EntryForm form) {
        return (from, entriesMax, bytesMax, whole) -> {
            Optional<TopicMetadata> known = topic.knownIn(metadata.view());
            if (known.isEmpty()) {
                return Refusals.failed(Reply.Err.unknownTopic(topic.name()));
            }
            // Unlike READ, a group passes a segment that was given up before its seal as empty.
            CursorPosition start = TopicReads.skipSealedEnds(known.get(), from);
            return reads.collect(
                            known.get(),
                            start,
                            EntryCollector.of(form, entriesMax, bytesMax).takingWhole(whole))
                    .exceptionallyCompose(
                            failure -> {
                                Reply.Err err = Refusals.of(failure);
                                return CompletableFuture.failedStage(
                                        err.code() == ErrorCode.GONE
                                                ? Reason.PEER_UNAVAILABLE.refusal(err.message())
                                                : failure);
                            });
        };
    }
}
