package io.walrus.metadata;

import io.walrus.metadata.ClusterMetadata.Transition;
import io.walrus.metadata.MetadataCommand.CommitCursor;
import io.walrus.metadata.MetadataCommand.CreateTopic;
import io.walrus.metadata.MetadataCommand.MoveCursor;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Creates partitions or a named cursor, and records a user as their {@linkplain
 * TopicMetadata#creator creator}. It is refused with {@link RefusalCode#OVER_SHARE} if the user
 * would then hold more than {@linkplain #allows its share} of their limit.
 *
 * @param limit the maximum number of partitions in the cluster, or of cursors in the partition
 * @param change a command that creates a topic, adds partitions, or commits or moves a cursor
 */
public record WithinShare(String user, int limit, MetadataCommand change)
        implements MetadataCommand.OfTopics {

    private static final int HELD_PER_FREE = 9;

    public WithinShare {
        if (user.isEmpty()) {
            throw new IllegalArgumentException("expected the name of a user, got an empty one");
        }
        if (!(change instanceof CreateTopic
                || change instanceof PartitionCommand.CreatePartitionedTopic
                || change instanceof PartitionCommand.AddPartitions
                || cursorOf(change).isPresent())) {
            throw new IllegalArgumentException(
                    "expected a command that creates partitions or a cursor, got " + change);
        }
    }

    /** Wraps the change, unless the user is empty or the cluster cannot record creators yet. */
    public static MetadataCommand of(
            ClusterMetadata view, String user, int limit, MetadataCommand change) {
        return user.isEmpty() || view.featureLevel() < FeatureLevel.OWNERSHIP
                ? change
                : new WithinShare(user, limit, change);
    }

    /**
     * Returns whether a user may hold this much of a limit while that much stays free. The rule for
     * every limit is that a user gets nine tenths of what the others leave, rounded up.
     */
    public static boolean allows(long held, long free) {
        return held - 1 <= HELD_PER_FREE * free;
    }

    @Override
    public Optional<String> about() {
        return change.about();
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.OWNERSHIP;
    }

    Transition applyTo(ClusterMetadata state) {
        Transition done = Commands.apply(state, change);
        if (!(done.outcome() instanceof Outcome.Applied applied && applied.changed())) {
            return done;
        }
        return cursorOf(change)
                .map(name -> chargeCursor(state, done.next(), name))
                .orElseGet(() -> chargePartitions(state, done.next()));
    }

    private Transition chargeCursor(ClusterMetadata before, ClusterMetadata after, String cursor) {
        String name = about().orElseThrow();
        if (before.topic(name).orElseThrow().namedCursors().containsKey(cursor)) {
            return Commands.changed(after);
        }
        TopicMetadata topic = after.topic(name).orElseThrow().withCursorCreator(cursor, user);
        return refusal(
                        before,
                        topic.namedCursors().size(),
                        topic.cursorCreators().values().stream(),
                        "named cursors of " + name)
                .orElseGet(() -> Commands.changed(after.withTopic(topic)));
    }

    private Transition chargePartitions(ClusterMetadata before, ClusterMetadata after) {
        ClusterMetadata next = after;
        for (TopicMetadata partition : after.partitionsOf(about().orElseThrow())) {
            if (before.topic(partition.name()).isEmpty()) {
                next = next.withTopic(partition.withCreator(user));
            }
        }
        Stream<String> creators = next.topics().values().stream().map(TopicMetadata::creator);
        return refusal(before, TopicKind.countedIn(next), creators, "topics, partitions and groups")
                .orElse(Commands.changed(next));
    }

    private Optional<Transition> refusal(
            ClusterMetadata before, int used, Stream<String> creators, String what) {
        int free = limit - used;
        // Until the last tenth of the limit, there is no need to count.
        long held = allows(used, free) ? used : creators.filter(user::equals).count();
        return allows(held, free)
                ? Optional.empty()
                : Commands.refusal(
                        before,
                        RefusalCode.OVER_SHARE,
                        "that '" + user + "' leaves other users a tenth of the room for " + what,
                        "that it would hold " + held + " and leave " + Math.max(0, free));
    }

    private static Optional<String> cursorOf(MetadataCommand change) {
        if (change instanceof CommitCursor commit) {
            return Optional.of(commit.name());
        }
        return change instanceof MoveCursor move ? Optional.of(move.name()) : Optional.empty();
    }
}
