package io.walrus.node.segment.retention;

import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.storage.format.StoredTopic;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Where all stand that read a topic: the one place that says for whom unread entries are kept. A
 * further kind of reader is added in {@link #positions}.
 */
public final class Readers {

    /**
     * The reader that is furthest behind.
     *
     * @param unread the first entry that it still needs; there are only holes between the two
     *     places
     */
    public record Slowest(CursorPosition position, CursorPosition unread) {}

    /** No cursor can have this name. */
    private static final String SHARED = "(shared)";

    /** Nor this one, which is that of all groups together. */
    private static final String GROUPS = "(groups)";

    /** Nor this one, which stands for the slowest Kafka consumer group. */
    private static final String CONSUMER_GROUPS = "(Kafka consumer groups)";

    private final Function<StoredTopic, CompletionStage<CursorPosition>> sharedCursor;
    private final Function<TopicMetadata, CompletionStage<List<CursorPosition>>> groups;
    private final Function<TopicMetadata, CompletionStage<List<CursorPosition>>> commits;
    private final BiFunction<TopicMetadata, CursorPosition, CompletionStage<CursorPosition>>
            skipHoles;

    /**
     * @param sharedCursor where the shared cursor stands, on the node that owns it
     * @param groups the first entry that each group of a topic has still to do
     * @param commits the offset that each Kafka consumer group has committed in a partition
     * @param skipHoles moves a place past the holes that follow it
     */
    public Readers(
            Function<StoredTopic, CompletionStage<CursorPosition>> sharedCursor,
            Function<TopicMetadata, CompletionStage<List<CursorPosition>>> groups,
            Function<TopicMetadata, CompletionStage<List<CursorPosition>>> commits,
            BiFunction<TopicMetadata, CursorPosition, CompletionStage<CursorPosition>> skipHoles) {
        this.commits = commits;
        this.sharedCursor = sharedCursor;
        this.groups = groups;
        this.skipHoles = skipHoles;
    }

    /** Returns the slowest of the {@link #positions}, or empty if the topic has no reader. */
    public CompletionStage<Optional<Slowest>> slowest(TopicMetadata topic) {
        return positions(topic)
                .thenCompose(
                        all -> {
                            if (all.isEmpty()) {
                                return CompletableFuture.completedStage(Optional.empty());
                            }
                            CursorPosition position = Collections.min(all.values());
                            return skipHoles
                                    .apply(topic, position)
                                    .thenApply(
                                            unread -> Optional.of(new Slowest(position, unread)));
                        });
    }

    /**
     * By name: the named cursors, the shared one once it was used, and the slowest group of each
     * protocol. Fails if a position is unknown, so that nothing is removed that a reader might
     * still need.
     */
    public CompletionStage<Map<String, CursorPosition>> positions(TopicMetadata topic) {
        var positions = new TreeMap<String, CursorPosition>(topic.namedCursors());
        return sharedCursor
                .apply(StoredTopic.of(topic))
                .thenCombine(
                        groups.apply(topic),
                        (shared, worked) -> {
                            if (!shared.equals(CursorPosition.START)) {
                                positions.put(SHARED, shared);
                            }
                            worked.stream()
                                    .min(Comparator.naturalOrder())
                                    .ifPresent(first -> positions.put(GROUPS, first));
                            return positions;
                        })
                .thenCombine(
                        commits.apply(topic),
                        (all, committed) -> {
                            committed.stream()
                                    .min(Comparator.naturalOrder())
                                    .ifPresent(first -> all.put(CONSUMER_GROUPS, first));
                            return all;
                        });
    }
}
