package io.walrus.metadata.raft.replication;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.Outcome;
import io.walrus.metadata.RefusalCode;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The leader's part of the rule that no member gets a command which it does not understand.
 *
 * <p>The first command of a level waits for the last member to be upgraded. What a silent member
 * said last counts: once the command is in the log, that member is let in with a newer release
 * only.
 *
 * <p>Runs on the owning thread.
 */
public final class FeatureGate {
    private final KnownMembers members;
    private final PublishedView published;
    private int accepted = FeatureLevel.FIRST;

    public FeatureGate(KnownMembers members, PublishedView published) {
        this.members = members;
        this.published = published;
    }

    /** This member leads since a moment ago: what it accepted before is in its state, or lost. */
    public void newTerm() {
        accepted = FeatureLevel.FIRST;
    }

    /** The level that the cluster uses, or will as soon as what was accepted is applied. */
    public int level() {
        return Math.max(accepted, published.view().featureLevel());
    }

    /** Why the command cannot go into the log yet; empty if it may, and then it counts as used. */
    public Optional<Outcome> refusalOf(MetadataCommand command) {
        int needed = command.featureLevel();
        if (needed <= level()) {
            return Optional.empty();
        }
        ClusterMetadata view = published.view();
        Optional<Outcome> refusal =
                view.nodes().values().stream()
                        .flatMap(node -> whyNot(node, needed).stream())
                        .findFirst()
                        .map(found -> refused(needed, found));
        if (refusal.isEmpty()) {
            accepted = needed;
        }
        return refusal;
    }

    private Optional<String> whyNot(NodeMetadata node, int needed) {
        OptionalInt level = members.levelOf(node.storeId());
        if (level.isEmpty()) {
            return Optional.of(
                    "node %d at %s, which has not responded yet: start it, or remove it if it is permanently lost"
                            .formatted(node.id(), node.raftAddress()));
        }
        return level.getAsInt() >= needed
                ? Optional.empty()
                : Optional.of(
                        "node %d at %s, whose release understands level %d: upgrade it"
                                .formatted(node.id(), node.raftAddress(), level.getAsInt()));
    }

    private static Outcome refused(int needed, String found) {
        return new Outcome.Refused(
                RefusalCode.NODE_TOO_OLD,
                "that every member understands feature level " + needed,
                found);
    }
}
