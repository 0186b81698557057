package io.walrus.client;

import io.walrus.protocol.TopicRecord;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of a {@linkplain TypedTopic#decide(Object, Object, long,
 * java.util.function.BiFunction, java.util.function.Function) decision that starts from a
 * snapshot}. The state and the offset are the snapshot for the next decision, which reads the
 * appended records like any others.
 *
 * @param state the state on which the decision was made, without the appended records
 * @param nextOffset the position up to which the state includes the key's history
 * @param appended the records that the decider returned, which may be none
 */
@SuppressWarnings("exports")
public record KeyDecision<S extends @Nullable Object>(
        S state, long nextOffset, List<TopicRecord> appended) {

    /** Creates a result with an unmodifiable copy of the list. */
    public KeyDecision {
        appended = List.copyOf(appended);
    }
}
