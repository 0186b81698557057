package io.walrus.internal;

import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PreviewCommand;
import io.walrus.protocol.Reply;
import java.util.List;

/**
 * Requests that change nothing, and show whether a client could use a topic that it is about to
 * create. A node checks the rights first, and then stops at a topic id that does not exist.
 */
public final class RightsProbe {

    private static final long UNUSED_ID = 1L << 53;

    private RightsProbe() {}

    public static Command toWrite(String topic) {
        return pinned(new Command.Find(topic, 1, 1, 0));
    }

    public static Command toRead(String topic) {
        return pinned(new Command.Peek(topic));
    }

    /** Probes the rights to create a group, whose dead-letter topic is empty for the default. */
    public static Command toConsume(String topic, String group, String letters) {
        Command change =
                letters.isEmpty()
                        ? new GroupCommand.Move(topic, group, 1, 0)
                        : new GroupCommand.Set(topic, group, 1, 0, 0, letters);
        return pinned(new PreviewCommand(topic, List.of(change)));
    }

    public static boolean isForbidden(Reply reply) {
        return reply instanceof Reply.Err err && err.code() == ErrorCode.FORBIDDEN;
    }

    private static Command pinned(Command.OnTopic request) {
        return new PinnedCommand(UNUSED_ID, 0, request);
    }
}
