package io.walrus.node.routing;

import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.MemberGossip;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** The gossip of a node that has no Raft port. */
final class NoGossip implements MemberGossip {

    @Override
    public CompletionStage<byte[]> exchange(NodeMetadata member, byte[] message) {
        return new CompletableFuture<>();
    }

    @Override
    public void answerWith(UnaryOperator<byte[]> handler) {}

    @Override
    public boolean isMetadataLeader() {
        return true;
    }

    @Override
    public void takeOverFrom(Set<Integer> starved) {}
}
