package io.walrus.node.backup;

import io.vertx.core.Future;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.concurrent.CompletionStage;
import java.util.function.ObjLongConsumer;

/**
 * Answers PAUSE. Every node is told, because the partition's cleaner may move. Only the progress of
 * a backup depends on a pause, and never its consistency, so a node that does not answer is
 * ignored. Any thread may call; nothing blocks.
 */
public final class CompactionPauses {

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final PeerLinks peers;
    private final ObjLongConsumer<StoredTopic> cleaner;

    /**
     * @param cleaner keeps this node from starting a pass of a partition for some milliseconds
     */
    public CompactionPauses(
            LeaseHolder self,
            MetadataService metadata,
            PeerLinks peers,
            ObjLongConsumer<StoredTopic> cleaner) {
        this.self = self;
        this.metadata = metadata;
        this.peers = peers;
        this.cleaner = cleaner;
    }

    public CompletionStage<Reply> pause(
            StoredTopic topic, BackupCommand.Pause pause, boolean isForwarded) {
        cleaner.accept(topic, pause.millis());
        var answers = new ArrayList<Future<Reply>>();
        for (NodeMetadata node : metadata.view().nodes().values()) {
            if (!isForwarded && node.id() != self.nodeId()) {
                answers.add(peers.askBriefly(node, new PinnedCommand(topic.id(), 0, pause)));
            }
        }
        return Future.join(answers)
                .transform(any -> Future.succeededFuture(Reply.ok()))
                .toCompletionStage();
    }
}
