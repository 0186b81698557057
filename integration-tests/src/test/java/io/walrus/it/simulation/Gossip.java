package io.walrus.it.simulation;

import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.lease.MemberGossip;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The gossip of one run of a node, on the simulated Raft port. */
final class Gossip implements MemberGossip {

    private static final int RETRANSMIT_MILLIS = 200;

    private final Cluster cluster;
    private final Member member;
    private @Nullable UnaryOperator<byte[]> handler;
    private boolean isDisabled;

    Gossip(Cluster cluster, Member member) {
        this.cluster = cluster;
        this.member = member;
    }

    /** Neither sends nor answers from now on, like an earlier release. */
    void disable() {
        isDisabled = true;
    }

    @Override
    public CompletionStage<byte[]> exchange(NodeMetadata other, byte[] message) {
        Node target = cluster.machine(other.clientPort()).running().orElse(null);
        if (target == null || isDisabled) {
            return CompletableFuture.failedStage(new IllegalStateException("refused"));
        }
        var reply = new CompletableFuture<byte[]>();
        transmit(target.gossip, message, reply);
        return member.process.within(Node.RPC_MILLIS, reply, () -> expire(reply));
    }

    private static Throwable expire(CompletableFuture<byte[]> reply) {
        var late = new IllegalStateException("no reply");
        reply.completeExceptionally(late);
        return late;
    }

    /** The network drops Raft messages on a cut link, whereas TCP would retransmit them. */
    private void transmit(Gossip target, byte[] message, CompletableFuture<byte[]> reply) {
        if (cluster.network.connects(member.process.id, target.member.process.id)) {
            cluster.network.send(
                    member.process,
                    target.member.process,
                    () -> target.answer(member.process, message, reply));
        } else if (!reply.isDone()) {
            member.process.schedule(RETRANSMIT_MILLIS, () -> transmit(target, message, reply));
        }
    }

    private void answer(NodeProcess sender, byte[] message, CompletableFuture<byte[]> reply) {
        if (handler == null || isDisabled) {
            cluster.network.reply(
                    member.process,
                    sender,
                    () -> reply.completeExceptionally(new IllegalStateException("no handler")));
        } else {
            byte[] answer = handler.apply(message);
            cluster.network.reply(member.process, sender, () -> reply.complete(answer));
        }
    }

    @Override
    public void answerWith(UnaryOperator<byte[]> handler) {
        this.handler = handler;
    }

    @Override
    public boolean isMetadataLeader() {
        return cluster.consensus.leader().filter(member::equals).isPresent();
    }

    @Override
    public void takeOverFrom(Set<Integer> starved) {
        cluster.consensus.takeOverFrom(member, starved);
    }
}
