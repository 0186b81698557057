package io.walrus.node.backup;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.IntFunction;
import java.util.function.ObjLongConsumer;

/**
 * Answers PAUSE, for commits or for the compaction of a partition. For the latter, every node is
 * told, because the partition's cleaner may move. Only the progress of a backup depends on a pause,
 * and never its consistency, so a node that does not answer is ignored. Any thread may call;
 * nothing blocks.
 */
public final class BackupPauses {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final PeerLinks peers;
    private final ObjLongConsumer<StoredTopic> cleaner;
    private final IntFunction<Future<List<Long>>> commits;

    /**
     * @param cleaner keeps this node from starting a pass of a partition for some milliseconds
     * @param commits holds back all commits for some milliseconds, and returns their mark
     */
    public BackupPauses(
            LeaseHolder self,
            MetadataService metadata,
            PeerLinks peers,
            ObjLongConsumer<StoredTopic> cleaner,
            IntFunction<Future<List<Long>>> commits) {
        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.cleaner = cleaner;
        this.commits = commits;
    }

    public CompletionStage<Reply> pause(
            StoredTopic topic, BackupCommand.Pause pause, boolean isForwarded) {
        if (TopicKind.of(topic.name()) == TopicKind.TRANSACTIONS) {
            return commits.apply(pause.millis())
                    .<Reply>map(mark -> new Reply.Json(JsonObject.of("mark", mark).encode()))
                    .toCompletionStage();
        }
        cleaner.accept(topic, pause.millis());
        var answers = new ArrayList<Future<Reply>>();
        for (NodeMetadata node : metadata.view().nodes().values()) {
            if (!isForwarded && node.id() != self.nodeId()) {
                answers.add(peers.askBriefly(node, new PinnedCommand(topic.id(), 0, pause)));
            }
        }
        return Future.join(answers)
                .transform(any -> Future.<Reply>succeededFuture(new Reply.Json("{}")))
                .toCompletionStage();
    }
}
