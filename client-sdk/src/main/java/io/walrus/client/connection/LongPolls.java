package io.walrus.client.connection;

import io.walrus.internal.Takes;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.internal.Fields;

/** Shortens the commands that wait at a node. */
final class LongPolls {

    private LongPolls() {}

    /** A time that has run out counts as 0. */
    static Command waitingAtMost(Command poll, long millis) {
        return poll.waitMillis() <= millis
                ? poll
                : Fields.replace(
                        poll,
                        waiting((Command.OnTopic) poll.unpinned(), (int) Math.max(0, millis)));
    }

    private static Command.OnTopic waiting(Command.OnTopic poll, int millis) {

        if (poll instanceof Command.Wait wait) {
            return new Command.Wait(wait.topic(), wait.segment(), wait.offset(), millis);
        }
        if (poll instanceof RecordCommand.WaitAny any) {
            return new RecordCommand.WaitAny(any.topic(), millis, any.entries());
        }
        if (poll instanceof GroupCommand.Take take) {
            return Takes.withWait(take, millis);
        }
        if (poll instanceof GroupCommand.TakeRecords records) {
            return new GroupCommand.TakeRecords(Takes.withWait(records.take(), millis));
        }
        if (poll instanceof GroupCommand.TakeAny any) {
            return new GroupCommand.TakeAny(Takes.withWait(any.take(), millis), any.first());
        }
        return poll;
    }
}
