package io.walrus.cli.topic;

import static io.walrus.cli.output.EntryWriter.counted;

import io.walrus.report.TopicState;
import io.walrus.report.TopicState.Tiers;
import io.walrus.text.ByteSize;
import java.util.Collection;
import java.util.Optional;

/** Describes how much of a topic is in the object store. */
final class TiersText {
    private TiersText() {}

    static Optional<Tiers> sumOf(Collection<TopicState> partitions) {
        return partitions.stream().flatMap(state -> state.tiers().stream()).reduce(Tiers::plus);
    }

    static String uploadsOf(TopicState state) {
        return state.tiers().map(Tiers::uploads).orElse("off");
    }

    /** Returns why a topic is not uploaded, given its {@link Tiers#uploads}. */
    static Optional<String> obstacle(String uploads) {
        return switch (uploads) {
            case "off" -> Optional.of("tiering is off; turn it on with --tiered");
            case "compacted" -> Optional.of("compacted topics stay on the nodes");
            case "no_store" ->
                    Optional.of(
                            "the cluster has no object store; start the nodes with --object-store, and check 'walrus cluster health'");
            default -> Optional.empty();
        };
    }

    static String summary(Tiers tiers) {
        String backlog =
                tiers.pendingSegments() == 0
                        ? "Uploads are up to date"
                        : "Uploads are behind by %s (%s)"
                                .formatted(
                                        counted(tiers.pendingSegments(), "segment"),
                                        ByteSize.text(tiers.pendingBytes()));
        return "Sealed segments: %s local, %s in the object store. %s."
                .formatted(
                        ByteSize.text(tiers.localBytes()),
                        ByteSize.text(tiers.remoteBytes()),
                        obstacle(tiers.uploads())
                                .map("Nothing is uploaded, because "::concat)
                                .orElse(backlog));
    }
}
