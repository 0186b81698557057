package io.walrus.node.segment.replica;

import io.walrus.protocol.Reply;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Tells from a node's replies whether its copy of a segment advances. Thread-safe. */
final class CopyProgress {

    private final AtomicReference<Reply.@Nullable Err> last = new AtomicReference<>();

    /** A copy that has only begun, or that resumes after a failure, has not advanced. */
    boolean advancesWith(Reply.Err stillCopying) {
        Reply.Err before = last.getAndSet(stillCopying);
        return before != null && !before.equals(stillCopying);
    }
}
