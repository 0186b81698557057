package io.walrus.node.operation.backup;

import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.BackupCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * Answers PAUSE and PAUSEX, for commits or for the compaction of a partition. For the latter, every
 * node is told, because the partition's cleaner may move. Only the progress of a backup depends on
 * a pause, and never its consistency, so a node that does not answer is ignored. Any thread may
 * call; nothing blocks.
 */
public final class BackupPauses {

    /** Keeps this node from starting a compaction pass of a partition. */
    @FunctionalInterface
    public interface Compaction {
        void pause(StoredTopic partition, long owner, long millis);
    }

    /** Holds back all commits, and returns their mark. */
    @FunctionalInterface
    public interface Commits {
        CompletionStage<List<Long>> pause(long owner, int millis);
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final BackupLinks links;
    private final Compaction cleaner;
    private final Commits commits;

    public BackupPauses(
            LeaseHolder self,
            MetadataService metadata,
            PeerLinks peers,
            Compaction cleaner,
            Commits commits) {
        this.self = self;
        this.metadata = metadata;
        this.links = new BackupLinks(metadata, peers);
        this.cleaner = cleaner;
        this.commits = commits;
    }

    /** Returns the mark of the commits, if it is those that are paused. */
    public CompletionStage<Optional<List<Long>>> pause(
            StoredTopic topic, long sender, int millis, boolean isForwarded) {
        boolean allKnowOwners = metadata.view().featureLevel() >= FeatureLevel.SAFEGUARDS;
        OptionalLong named = allKnowOwners ? OptionalLong.of(sender) : OptionalLong.empty();
        long owner = named.orElse(BackupCommand.OwnedPause.ANONYMOUS);
        if (TopicKind.of(topic.name()) == TopicKind.TRANSACTIONS) {
            return commits.pause(owner, millis).thenApply(Optional::of);
        }
        cleaner.pause(topic, owner, millis);
        var answers = new ArrayList<CompletionStage<?>>();
        for (NodeMetadata node : metadata.view().nodes().values()) {
            if (!isForwarded && node.id() != self.nodeId()) {
                answers.add(links.pause(node, topic, named, millis));
            }
        }
        return Stages.all(answers).handle((all, failure) -> Optional.empty());
    }
}
