package io.walrus.node.routing;

import io.walrus.metadata.TopicMetadata;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * What the {@link Router} runs for each attempt of a request.
 *
 * @param creation runs instead of the operation unless the request names a topic id, so that the
 *     topic need not exist
 */
public record Route<T>(
        ReplyCodec<T> codec,
        ReplySize size,
        Operation<T> operation,
        @Nullable Consumer<Call<T>> creation) {

    /** Ends a call about a partition that exists, or names the node that must do so. */
    @FunctionalInterface
    public interface Operation<T> {
        void run(TopicMetadata partition, Call<T> call);
    }

    public Route(ReplyCodec<T> codec, ReplySize size, Operation<T> operation) {
        this(codec, size, operation, null);
    }

    /** Returns the route of an operation whose reply has no entries. */
    public static <T> Route<T> small(ReplyCodec<T> codec, Operation<T> operation) {
        return new Route<>(codec, ReplySize.SMALL, operation);
    }

    /** Returns the route of a change that may create its topic. */
    public static Route<Void> creating(Consumer<Call<Void>> change) {
        return new Route<>(
                ReplyCodecs.DONE,
                ReplySize.SMALL,
                (partition, call) -> change.accept(call),
                change);
    }
}
