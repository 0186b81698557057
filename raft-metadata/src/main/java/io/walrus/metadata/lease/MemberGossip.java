package io.walrus.metadata.lease;

import io.walrus.metadata.NodeMetadata;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/**
 * Carries small messages between any two members on their Raft ports. It needs neither a leader nor
 * a disk. Any thread may call, and nothing blocks.
 */
public interface MemberGossip {

    /** Completes with the reply. It fails after a few seconds, or if the member has no handler. */
    CompletionStage<byte[]> exchange(NodeMetadata member, byte[] message);

    /** Sets the handler that replies to other members. It must not block. */
    void answerWith(UnaryOperator<byte[]> handler);

    boolean isMetadataLeader();

    /**
     * Replaces the nodes that this one, as metadata leader, treats as {@link Takeovers#starved}.
     */
    void takeOverFrom(Set<Integer> starved);
}
