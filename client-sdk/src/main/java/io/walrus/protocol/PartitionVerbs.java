package io.walrus.protocol;

import io.walrus.protocol.Verb.Access;
import io.walrus.protocol.Verb.Effect;
import io.walrus.protocol.Verb.Group;

/** The rows of {@link Verb} for adding partitions and waiting for several. */
final class PartitionVerbs {

    static final VerbRow<RecordCommand.Partitions> PARTS =
            new VerbRow<>(
                    RecordCommand.Partitions.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    Access.ADMIN,
                    ReplyForm.OK,
                    "PARTS <topic> <partitions>",
                    in -> new RecordCommand.Partitions(in.name(), in.integer()),
                    (partitions, out) -> out.number(partitions.count()));

    static final VerbRow<RecordCommand.WaitAny> WAITANY =
            new VerbRow<>(
                    RecordCommand.WaitAny.class,
                    Effect.NONE,
                    Group.CHANGE,
                    Access.READ,
                    ReplyForm.JSON,
                    "WAITANY <topic> <timeoutMillis> <count> <entries>",
                    in -> new RecordCommand.WaitAny(in.name(), in.integer(), in.entries()),
                    (wait, out) -> out.number(wait.waitMillis()).entries(wait.entries()));

    private PartitionVerbs() {}
}
