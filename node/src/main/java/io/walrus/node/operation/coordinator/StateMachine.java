package io.walrus.node.operation.coordinator;

import io.vertx.core.buffer.Buffer;
import io.walrus.metadata.TopicMetadata;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * Turns the records of one internal topic into a state, and that state into a coordinator. Any
 * thread may call, and no method may block.
 *
 * @param <S> the state
 * @param <C> the coordinator that serves requests from it
 */
public interface StateMachine<S, C extends Coordinator> {

    /** Rebuilds the state from the records of one segment, in their order. */
    interface Replay<S> {
        /** Throws if the record is not in a known format. */
        void add(Buffer record);

        /** Returns the state, or empty if the segment's snapshot is incomplete. */
        Optional<S> state();
    }

    /**
     * The result of a load.
     *
     * @param topic the internal topic, as it was when the load began
     * @param state empty if none was ever stored, or if an operator has given it up
     * @param source the number of the segment that held the state, if there is a state
     * @param hasPassedLoss whether the load met a segment whose records an operator has given up
     */
    record Loaded<S>(TopicMetadata topic, Optional<S> state, int source, boolean hasPassedLoss) {}

    /** Names the owner of the state in messages, such as "group billing of orders". */
    String owner();

    /** Returns the command, in quotes, that gives up the missing segments of the state. */
    String acceptLoss();

    /** Tells an operator, in full sentences, how to start again without the lost state. */
    String resetAdvice();

    Replay<S> newReplay();

    /**
     * Creates the coordinator of a term, which must not write to the log before its {@linkplain
     * Coordinator#snapshot snapshot} was taken. If the stage fails, the load is retried.
     */
    CompletionStage<C> start(Loaded<S> loaded, StateLog log);
}
