package io.walrus.internal;

import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import java.util.Optional;

/**
 * Finds the requests that must keep their order even while one of them waits for the object store.
 */
public final class CursorOrder {

    private CursorOrder() {}

    /** Returns the partition whose shared cursor a request reads or moves, if it does. */
    public static Optional<Partition> cursorOf(Request request) {
        return request instanceof Command.OnTopic command
                        && (command.verb().group() == Verb.Group.SHARED_CURSOR
                                || command.verb() == Verb.SKIP)
                ? Optional.of(Partition.of(command.topic()))
                : Optional.empty();
    }
}
