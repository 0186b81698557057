package io.walrus.protocol;

import io.walrus.protocol.Verb.Access;
import io.walrus.protocol.Verb.Effect;
import io.walrus.protocol.Verb.Group;
import io.walrus.protocol.internal.Checks;
import io.walrus.protocol.internal.Checks.Acl;
import io.walrus.protocol.internal.Checks.Audit;
import io.walrus.protocol.internal.Checks.Listing;
import io.walrus.protocol.internal.Checks.Margin;
import io.walrus.protocol.internal.KeyRunCommand;
import io.walrus.protocol.internal.Lane;
import io.walrus.protocol.internal.Order;
import io.walrus.protocol.internal.Routing;
import io.walrus.protocol.internal.Routing.Scope;

/** The rows of {@link Verb} for topic offsets. */
final class OffsetVerbs {

    static final VerbRow<RecordCommand.Locate> LOCATE =
            new VerbRow<>(
                    RecordCommand.Locate.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    new Routing(Scope.PARTITION, Order.QUERY, Lane.DIRECT),
                    Access.READ,
                    new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
                    ReplyForm.PLACE,
                    "LOCATE <topic> <topicOffset>",
                    in -> new RecordCommand.Locate(in.name(), in.number()),
                    (locate, out) -> out.number(locate.topicOffset()));

    static final VerbRow<RecordCommand.OffsetOf> OFFSETOF =
            new VerbRow<>(
                    RecordCommand.OffsetOf.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
                    Access.ANY_ON_TOPIC,
                    new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
                    ReplyForm.JSON,
                    "OFFSETOF <topic> <segment> <offset>",
                    in -> new RecordCommand.OffsetOf(in.name(), in.integer(), in.number()),
                    (place, out) -> out.number(place.segment()).number(place.offset()));

    static final VerbRow<RecordCommand.Offsets> OFFSETS =
            new VerbRow<>(
                    RecordCommand.Offsets.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    new Routing(Scope.PARTITION, Order.QUERY, Lane.DIRECT),
                    Access.ANY_ON_TOPIC,
                    new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
                    ReplyForm.JSON,
                    "OFFSETS <topic>",
                    in -> new RecordCommand.Offsets(in.name()),
                    (offsets, out) -> {});

    static final VerbRow<RecordCommand.Settle> SETTLE =
            new VerbRow<>(
                    RecordCommand.Settle.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
                    Access.ANY_ON_TOPIC,
                    new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
                    ReplyForm.JSON,
                    "SETTLE <topic> <partitions>",
                    in -> new RecordCommand.Settle(in.name(), in.integer()),
                    (settle, out) -> out.number(settle.partitions()));

    static final VerbRow<RecordCommand.Leader> LEADER =
            new VerbRow<>(
                    RecordCommand.Leader.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
                    Access.ANY_ON_TOPIC,
                    new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
                    ReplyForm.JSON,
                    "LEADER <topic>",
                    in -> new RecordCommand.Leader(in.name()),
                    (leader, out) -> {});

    static final VerbRow<RecordCommand.Trim> TRIM =
            new VerbRow<>(
                    RecordCommand.Trim.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    new Routing(Scope.PARTITION, Order.METADATA, Lane.PARTITION),
                    Access.ADMIN,
                    new Checks(Acl.DELETE_ENTRIES, Audit.RECORDED, Listing.NONE, Margin.NONE),
                    ReplyForm.OK,
                    "TRIM <topic> <topicOffset>",
                    in -> new RecordCommand.Trim(in.name(), in.number()),
                    (trim, out) -> out.number(trim.topicOffset()));

    static final VerbRow<RecordCommand.Count> COUNT =
            new VerbRow<>(
                    RecordCommand.Count.class,
                    Effect.NONE,
                    Group.READ_ONLY,
                    new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
                    Access.ANY_ON_TOPIC,
                    new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
                    ReplyForm.JSON,
                    "COUNT <topic> <fromOffset> <toOffset>",
                    in -> new RecordCommand.Count(in.name(), in.number(), in.number()),
                    (count, out) -> out.number(count.from()).number(count.to()));

    static final VerbRow<RecordCommand.DropKeyIndex> UNINDEX =
            new VerbRow<>(
                    RecordCommand.DropKeyIndex.class,
                    Effect.REPEATABLE,
                    Group.CHANGE,
                    new Routing(Scope.TOPIC, Order.METADATA, Lane.PARTITION),
                    Access.ADMIN,
                    new Checks(Acl.ALTER_CONFIGS, Audit.RECORDED, Listing.NONE, Margin.NONE),
                    ReplyForm.OK,
                    "UNINDEX <topic>",
                    in -> new RecordCommand.DropKeyIndex(in.name()),
                    (drop, out) -> {});

    static final VerbRow<KeyRunCommand> KEYRUN =
            new VerbRow<>(
                    KeyRunCommand.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.BATCH,
                    "KEYRUN <topic> <topicOffset> <run> <entry>",
                    in -> new KeyRunCommand(in.name(), in.number(), in.number(), in.number()),
                    (it, out) ->
                            out.number(it.topicOffset()).number(it.run()).number(it.firstEntry()));

    private OffsetVerbs() {}
}
