package io.walrus.node.operation.group;

import io.walrus.internal.WholeBatch;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.MetadataService;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.segment.read.ReadBatch;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.read.ColdReadException;
import io.walrus.node.task.Failures;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Reads one incarnation of a topic for a group. Once that topic is deleted, a read fails with
 * {@code NO_LEADER}, so that the request is routed again and finds out what has the name now.
 */
final class CheckedEntries implements EntrySource {

    private final EntrySource source;
    private final MetadataService metadata;
    private final StoredTopic topic;

    CheckedEntries(EntrySource source, MetadataService metadata, StoredTopic topic) {
        this.source = source;
        this.metadata = metadata;
        this.topic = topic;
    }

    @Override
    public CompletionStage<ReadBatch> read(
            CursorPosition from,
            int entriesMax,
            int bytesMax,
            @Nullable Predicate<WholeBatch> whole) {
        return CompletableFuture.completedFuture(from)
                .thenCompose(place -> source.read(place, entriesMax, bytesMax, whole))
                .handle(
                        (found, failure) -> {
                            if (!topic.isIn(metadata.view())) {
                                throw retry("it was deleted");
                            }
                            if (ColdReadException.isCauseOf(failure)) {
                                throw new CompletionException(Failures.causeOf(failure));
                            }
                            if (failure != null) {
                                throw refusal(Refusals.of(failure));
                            }
                            return found;
                        });
    }

    /**
     * A node that is behind or has just failed causes errors such as NO_SEGMENT and UNKNOWN. They
     * would mislead a worker, because the read changed nothing and will succeed later.
     */
    private RefusedException refusal(Reply.Err err) {
        return err.code() == ErrorCode.DAMAGED || err.code().mayRetry()
                ? new RefusedException(err)
                : retry(err.code() + " " + err.message());
    }

    private RefusedException retry(String cause) {
        return Reason.CHANGED.refusal(
                "the group could not read topic %s (%s); try again".formatted(topic, cause));
    }
}
