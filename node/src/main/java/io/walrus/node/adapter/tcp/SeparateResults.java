package io.walrus.node.adapter.tcp;

import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.protocol.internal.SeparateOutcome;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Combines the results of separate appends that came in one request into its reply. Whatever a
 * {@link SeparateOutcome} cannot express is reported as unknown, so the client looks it up.
 */
final class SeparateResults implements AppendListener {

    private static final AppendResult.Failed MIXED =
            new AppendResult.Failed(
                    ErrorCode.UNKNOWN,
                    "some of these entries were stored; it is safe to send them again under the same numbers");

    private final int count;
    private final Fields fields;
    private final Consumer<Reply> answer;
    private int settled;
    private AppendResult.@Nullable Stored first;
    private int stored;
    private AppendResult.@Nullable Failed failure;
    private int failed;

    SeparateResults(int count, Fields fields, Consumer<Reply> answer) {
        this.count = count;
        this.fields = fields;
        this.answer = answer;
    }

    @Override
    public void settled(int entries, AppendResult result) {
        if (result instanceof AppendResult.Stored place && continuesStored(place)) {
            first = first == null ? place : first;
            stored += entries;
        } else {
            addFailure(entries, result instanceof AppendResult.Failed known ? known : MIXED);
        }
        settled += entries;
        if (settled == count) {
            answer.accept(reply());
        }
    }

    private boolean continuesStored(AppendResult.Stored place) {
        return failure == null
                && (first == null
                        || (first.segment().equals(place.segment())
                                && first.firstOffset() + stored == place.firstOffset()));
    }

    private void addFailure(int entries, AppendResult.Failed next) {
        if (next.code().mayHaveHappened()
                && (failure == null || !failure.code().mayHaveHappened())) {
            failure = next;
            failed = count - stored;
        } else if (failure == null) {
            failure = next;
            failed = entries;
        } else if (failure.equals(next) && stored + failed == settled) {
            failed += entries;
        }
    }

    private Reply reply() {
        AppendResult.Failed error = failure;
        if (error == null) {
            AppendResult.Stored place = Objects.requireNonNull(first);
            return new Reply.Place(place.segment().number(), place.firstOffset());
        }
        if (failed < count) {
            long offset = first == null ? 0 : first.firstOffset();
            fields.answer(KnownFields.SEPARATE, new SeparateOutcome(stored, offset, failed));
        }
        return new Reply.Err(error.code(), error.message());
    }
}
