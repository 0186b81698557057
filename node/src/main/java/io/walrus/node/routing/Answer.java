package io.walrus.node.routing;

import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Reply;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Receives the outcome of a routed request, once, on any thread. A connection wants a reply, so by
 * default a value or a refusal is encoded. A caller in this node gets them {@linkplain #to as they
 * are}.
 */
@FunctionalInterface
public interface Answer extends Consumer<Reply> {

    /** Receives a value that this node has produced. */
    default <T> void complete(ReplyCodec<T> codec, T value) {
        Reply reply;
        try {
            reply = codec.encode(value);
        } catch (RuntimeException | Error thrown) {
            reply = Refusals.of(thrown);
        }
        accept(reply);
    }

    default void refuse(RefusedException refusal) {
        accept(refusal.reply());
    }

    /** Receives the outcome of a stage, without any retry. */
    default <T> void completeWith(ReplyCodec<T> codec, CompletionStage<T> outcome) {
        Stages.onComplete(
                outcome,
                value -> complete(codec, value),
                failure -> refuse(Refusals.from(failure)));
    }

    /**
     * Releases any memory for the reply of a request that has to wait, and returns what to retry.
     */
    default RoutedRequest release(RoutedRequest request) {
        return request;
    }

    static Answer of(Consumer<Reply> replies) {
        return replies instanceof Answer answer ? answer : replies::accept;
    }

    /** Returns an answer that completes a future, and decodes only what arrives as a reply. */
    static <V> Answer to(CompletableFuture<V> result, ReplyCodec<V> expected) {
        return new Answer() {
            @Override
            public void accept(Reply reply) {
                if (reply instanceof Reply.Err err) {
                    refuse(new RefusedException(err));
                } else {
                    Stages.relay(
                            CompletableFuture.completedStage(reply).thenApply(expected::decode),
                            result);
                }
            }

            @Override
            @SuppressWarnings("unchecked") // Equal codecs have the same type.
            public <T> void complete(ReplyCodec<T> codec, T value) {
                if (codec.equals(expected)) {
                    result.complete((V) value);
                } else {
                    accept(codec.encode(value));
                }
            }

            @Override
            public void refuse(RefusedException refusal) {
                result.completeExceptionally(refusal);
            }
        };
    }
}
