package io.walrus.node.adapter.verb;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.cursor.SharedCursors;
import io.walrus.node.peer.PeerLinks;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Quiesce;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Sends and answers QUIESCE, so that a planned stop interrupts no move of a shared cursor. */
public record StopHandlers(
        LeaseHolder self,
        MetadataService metadata,
        PeerLinks peers,
        SharedCursors cursors,
        Supplier<Set<Integer>> liveNodes)
        implements VerbTable.Feature {

    @Override
    public void register(VerbTable verbs) {
        verbs.unrouted(
                Quiesce.class,
                (it, isPeer) ->
                        cursors.quiesce(it.node(), it.boot()).thenApply(idle -> Reply.ok()));
    }

    /**
     * Completes when no shared cursor in the cluster needs this node any more. Its own cursors come
     * first, so a node that has announced its stop need not hear of another one.
     */
    public CompletionStage<Void> quiesce() {
        return cursors.quiesce(self.nodeId(), self.boot()).thenCompose(idle -> announce());
    }

    /** Nodes that are down are left out, because they would delay the stop. */
    private CompletionStage<Void> announce() {
        ClusterMetadata view = metadata.view();
        var possibleOwners = new HashSet<>(liveNodes.get());
        view.topics()
                .values()
                .forEach(topic -> possibleOwners.add(topic.lastSegment().leaderNode()));
        var announcement = new Quiesce(self.nodeId(), self.boot());
        return CompletableFuture.allOf(
                view.nodes().values().stream()
                        .filter(
                                node ->
                                        node.id() != self.nodeId()
                                                && possibleOwners.contains(node.id()))
                        .filter(node -> !cursors.isStopping(node.id()))
                        .map(node -> peers.askNode(node, announcement).toCompletableFuture())
                        .toArray(CompletableFuture<?>[]::new));
    }
}
