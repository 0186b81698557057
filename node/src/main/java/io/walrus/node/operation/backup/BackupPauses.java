package io.walrus.node.operation.backup;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.routing.peer.PeerLinks;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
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
    private final PeerLinks peers;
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
        this.peers = peers;
        this.cleaner = cleaner;
        this.commits = commits;
    }

    public CompletionStage<Reply> pause(
            StoredTopic topic, BackupCommand.OwnedPause owned, boolean isForwarded) {
        boolean allKnowOwners = metadata.view().featureLevel() >= FeatureLevel.SAFEGUARDS;
        long owner = allKnowOwners ? owned.owner() : BackupCommand.OwnedPause.ANONYMOUS;
        BackupCommand.Pause pause = owned.pause();
        if (TopicKind.of(topic.name()) == TopicKind.TRANSACTIONS) {
            return commits.pause(owner, pause.millis())
                    .<Reply>thenApply(mark -> new Reply.Json(JsonObject.of("mark", mark).encode()));
        }
        cleaner.pause(topic, owner, pause.millis());
        var forwarded = new PinnedCommand(topic.id(), 0, allKnowOwners ? owned : pause);
        var answers = new ArrayList<CompletionStage<Reply>>();
        for (NodeMetadata node : metadata.view().nodes().values()) {
            if (!isForwarded && node.id() != self.nodeId()) {
                answers.add(peers.askBriefly(node, forwarded));
            }
        }
        return Stages.all(answers).handle((all, failure) -> new Reply.Json("{}"));
    }
}
