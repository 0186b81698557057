package io.walrus.node.operation.backup;

import io.vertx.core.json.JsonObject;
import io.walrus.internal.backup.LoadReply;
import io.walrus.internal.backup.RestoreRequest;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.NodeMetadata;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/** The requests that backups and restores send to other nodes. */
final class BackupLinks {

    private final MetadataService metadata;
    private final PeerLinks peers;

    BackupLinks(MetadataService metadata, PeerLinks peers) {
        this.metadata = metadata;
        this.peers = peers;
    }

    /**
     * @param owner empty unless all nodes know owners
     */
    CompletionStage<?> pause(NodeMetadata node, StoredTopic topic, OptionalLong owner, int millis) {
        var pause = new BackupCommand.Pause(topic.name(), millis);
        Command.OnTopic request =
                owner.isEmpty() ? pause : new BackupCommand.OwnedPause(pause, owner.getAsLong());
        return peers.askBriefly(node, new PinnedCommand(topic.id(), 0, request));
    }

    CompletionStage<Void> checkEmpty(int node, RestoreRequest request) {
        return ask(node, request.toCommand()).thenAccept(empty -> {});
    }

    CompletionStage<LoadReply> load(int node, Restores.Piece piece) {
        var load =
                new BackupCommand.Load(
                        piece.partition(),
                        piece.topicId(),
                        piece.replicas(),
                        piece.segment(),
                        piece.total(),
                        piece.offset(),
                        piece.entries());
        return ask(node, load.inForm(piece.generation(), piece.compresses()))
                .thenApply(reply -> ReportJson.read(jsonIn(reply), LoadReply.class));
    }

    /** Applies the protocol's limits to a number of replicas in a backup. */
    static int checkedReplicas(String topic, int replicas) {
        return new Command.Replicas(topic, replicas).replicas();
    }

    private CompletionStage<Reply> ask(int node, Command request) {
        Optional<NodeMetadata> member = metadata.view().node(node);
        return member.isEmpty()
                ? CompletableFuture.failedStage(
                        Reason.CHANGED.refusal("it has left the cluster; try again"))
                : peers.askNode(member.get(), request).thenApply(BackupLinks::unlessRefused);
    }

    private static Reply unlessRefused(Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw new RefusedException(err);
        }
        return reply;
    }

    private static JsonObject jsonIn(Reply reply) {
        return JsonText.parseObject(((Reply.Json) reply).text());
    }
}
