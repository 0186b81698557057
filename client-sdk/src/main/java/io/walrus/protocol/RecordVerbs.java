package io.walrus.protocol;

import io.walrus.protocol.Verb.Access;
import io.walrus.protocol.Verb.Effect;
import io.walrus.protocol.Verb.Group;

/** The rows of {@link Verb} for records, topic offsets and partitions. */
final class RecordVerbs {

    static final VerbRow<RecordCommand.Append> APPENDR =
            new VerbRow<>(
                    RecordCommand.Append.class,
                    Effect.ONCE,
                    Group.APPEND,
                    Access.WRITE,
                    ReplyForm.PLACE,
                    "APPENDR <topic> <segment> <producer> <sequence> <count> <records>",
                    in ->
                            new RecordCommand.Append(
                                    in.name(),
                                    in.integer(),
                                    in.number(),
                                    in.number(),
                                    in.records()),
                    (append, out) ->
                            out.number(append.segment())
                                    .number(append.producer())
                                    .number(append.sequence())
                                    .entries(append.entries()));

    static final VerbRow<RecordCommand.Read> READR =
            new VerbRow<>(
                    RecordCommand.Read.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.READ,
                    ReplyForm.BATCH,
                    "READR <topic> <segment> <offset> <maxBytes>",
                    in ->
                            new RecordCommand.Read(
                                    in.name(), in.integer(), in.number(), in.integer()),
                    (read, out) ->
                            out.number(read.segment())
                                    .number(read.offset())
                                    .number(read.maxBytes()));

    static final VerbRow<PlacedRead> READX =
            new VerbRow<>(
                    PlacedRead.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.READ,
                    ReplyForm.BATCH,
                    "READX <topic> <segment> <offset> <maxBytes>",
                    in -> new PlacedRead(in.name(), in.integer(), in.number(), in.integer()),
                    (read, out) ->
                            out.number(read.segment())
                                    .number(read.offset())
                                    .number(read.maxBytes()));

    static final VerbRow<RecordCommand.Get> GETR =
            new VerbRow<>(
                    RecordCommand.Get.class,
                    Effect.ONCE,
                    Group.SHARED_CURSOR,
                    Access.READ,
                    ReplyForm.BATCH,
                    "GETR <topic> <maxEntries> <maxBytes>",
                    in -> new RecordCommand.Get(in.name(), in.integer(), in.integer()),
                    (get, out) -> out.number(get.maxEntries()).number(get.maxBytes()));

    static final VerbRow<RecordCommand.Locate> LOCATE =
            new VerbRow<>(
                    RecordCommand.Locate.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.READ,
                    ReplyForm.PLACE,
                    "LOCATE <topic> <topicOffset>",
                    in -> new RecordCommand.Locate(in.name(), in.number()),
                    (locate, out) -> out.number(locate.topicOffset()));

    static final VerbRow<RecordCommand.OffsetOf> OFFSETOF =
            new VerbRow<>(
                    RecordCommand.OffsetOf.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ANY_ON_TOPIC,
                    ReplyForm.JSON,
                    "OFFSETOF <topic> <segment> <offset>",
                    in -> new RecordCommand.OffsetOf(in.name(), in.integer(), in.number()),
                    (place, out) -> out.number(place.segment()).number(place.offset()));

    static final VerbRow<RecordCommand.Offsets> OFFSETS =
            new VerbRow<>(
                    RecordCommand.Offsets.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.ANY_ON_TOPIC,
                    ReplyForm.JSON,
                    "OFFSETS <topic>",
                    in -> new RecordCommand.Offsets(in.name()),
                    (offsets, out) -> {});

    static final VerbRow<RecordCommand.Trim> TRIM =
            new VerbRow<>(
                    RecordCommand.Trim.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    Access.ADMIN,
                    ReplyForm.OK,
                    "TRIM <topic> <topicOffset>",
                    in -> new RecordCommand.Trim(in.name(), in.number()),
                    (trim, out) -> out.number(trim.topicOffset()));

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

    static final VerbRow<RecordCommand.Commits> COMMITS =
            new VerbRow<>(
                    RecordCommand.Commits.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.READ,
                    ReplyForm.JSON,
                    "COMMITS <topic>",
                    in -> new RecordCommand.Commits(in.name()),
                    (commits, out) -> {});

    static final VerbRow<RecordCommand.SharedCursor> SHARED =
            new VerbRow<>(
                    RecordCommand.SharedCursor.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.READ,
                    ReplyForm.PLACE,
                    "SHARED <topic>",
                    in -> new RecordCommand.SharedCursor(in.name()),
                    (shared, out) -> {});

    static final VerbRow<RecordCommand.KafkaGroups> KGROUPS =
            new VerbRow<>(
                    RecordCommand.KafkaGroups.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.NODES,
                    ReplyForm.JSON,
                    "KGROUPS <topic>",
                    in -> new RecordCommand.KafkaGroups(in.name()),
                    (groups, out) -> {});

    static final VerbRow<RecordCommand.KafkaReaders> KREADERS =
            new VerbRow<>(
                    RecordCommand.KafkaReaders.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.READ,
                    ReplyForm.JSON,
                    "KREADERS <topic>",
                    in -> new RecordCommand.KafkaReaders(in.name()),
                    (readers, out) -> {});

    static final VerbRow<RecordCommand.KafkaGroup> KGROUP =
            new VerbRow<>(
                    RecordCommand.KafkaGroup.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    Access.NODES,
                    ReplyForm.JSON,
                    "KGROUP <topic> <payload>",
                    in -> new RecordCommand.KafkaGroup(in.name(), in.payload().toString()),
                    (group, out) -> out.word(group.group()));

    static final VerbRow<RecordCommand.Producers> PRODS =
            new VerbRow<>(
                    RecordCommand.Producers.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    Access.NODES,
                    ReplyForm.PAYLOAD,
                    "PRODS <topic> <segment>",
                    in -> new RecordCommand.Producers(in.name(), in.integer()),
                    (producers, out) -> out.number(producers.segment()));

    static final VerbRow<RecordCommand.KafkaConfigs> KCONFIG =
            new VerbRow<>(
                    RecordCommand.KafkaConfigs.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    Access.NODES,
                    ReplyForm.JSON,
                    "KCONFIG <topic> <count> <entries>",
                    in -> new RecordCommand.KafkaConfigs(in.name(), in.entries()),
                    (configs, out) -> out.entries(configs.entries()));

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

    static final VerbRow<RecordCommand.DeleteCursor> CURSDEL =
            new VerbRow<>(
                    RecordCommand.DeleteCursor.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    Access.ADMIN,
                    ReplyForm.OK,
                    "CURSDEL <topic> <name>",
                    in -> new RecordCommand.DeleteCursor(in.name(), in.name()),
                    (delete, out) -> out.word(delete.name()));

    private RecordVerbs() {}
}
