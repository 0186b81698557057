package io.walrus.protocol;

import io.walrus.protocol.Verb.Access;
import io.walrus.protocol.Verb.Effect;
import io.walrus.protocol.Verb.Group;
import io.walrus.protocol.internal.AskPacking;
import io.walrus.protocol.internal.Checks;
import io.walrus.protocol.internal.Checks.Acl;
import io.walrus.protocol.internal.Checks.Audit;
import io.walrus.protocol.internal.Checks.Listing;
import io.walrus.protocol.internal.Checks.Margin;
import io.walrus.protocol.internal.HashEntries;
import io.walrus.protocol.internal.Lane;
import io.walrus.protocol.internal.Order;
import io.walrus.protocol.internal.RollSegment;
import io.walrus.protocol.internal.Routing;
import io.walrus.protocol.internal.Routing.Scope;

/** The rows of {@link Verb} for what a segment's leader and its replicas ask each other. */
final class ReplicaVerbs {

    static final VerbRow<Command.Store> STORE =
            new VerbRow<>(
                    Command.Store.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.PLACE,
                    "STORE <topic> <segment> <epoch> <offset> <count> <entries>",
                    in ->
                            new Command.Store(
                                    in.name(),
                                    in.integer(),
                                    in.number(),
                                    in.number(),
                                    in.entries()),
                    (store, out) ->
                            out.number(store.segment())
                                    .number(store.epoch())
                                    .number(store.offset())
                                    .entries(store.entries()));

    static final VerbRow<Command.StoreCursor> STORECUR =
            new VerbRow<>(
                    Command.StoreCursor.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.OK,
                    "STORECUR <topic> <segment> <epoch> <cursorSegment> <cursorOffset>",
                    in ->
                            new Command.StoreCursor(
                                    in.name(),
                                    in.integer(),
                                    in.number(),
                                    in.integer(),
                                    in.number()),
                    (store, out) ->
                            out.number(store.segment())
                                    .number(store.epoch())
                                    .number(store.cursorSegment())
                                    .number(store.cursorOffset()));

    static final VerbRow<Command.Fence> FENCE =
            new VerbRow<>(
                    Command.Fence.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.JSON,
                    "FENCE <topic> <segment> <epoch>",
                    in -> new Command.Fence(in.name(), in.integer(), in.number()),
                    (fence, out) -> out.number(fence.segment()).number(fence.epoch()));

    static final VerbRow<RollSegment> ROLLSEG =
            new VerbRow<>(
                    RollSegment.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.ROLLOVER),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.OK,
                    "ROLLSEG <topic> <segment>",
                    in -> new RollSegment(in.name(), in.integer()),
                    (roll, out) -> out.number(roll.segment()));

    static final VerbRow<Command.Copy> COPY =
            new VerbRow<>(
                    Command.Copy.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.OK,
                    "COPY <topic> <segment> <count> <node>",
                    in -> new Command.Copy(in.name(), in.integer(), in.number(), in.integer()),
                    (copy, out) ->
                            out.number(copy.segment()).number(copy.count()).number(copy.node()));

    static final VerbRow<Command.Raw> RAW =
            new VerbRow<>(
                    Command.Raw.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.BATCH,
                    "RAW <topic> <segment> <offset> <maxBytes>",
                    in -> new Command.Raw(in.name(), in.integer(), in.number(), in.integer()),
                    (raw, out) ->
                            out.number(raw.segment()).number(raw.offset()).number(raw.maxBytes()));

    static final VerbRow<GenerationCommand.Copy> COPYGEN =
            new VerbRow<>(
                    GenerationCommand.Copy.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.OK,
                    "COPYGEN <topic> <segment> <generation> <count> <node>",
                    in ->
                            new GenerationCommand.Copy(
                                    in.name(),
                                    in.integer(),
                                    in.number(),
                                    in.number(),
                                    in.integer()),
                    (copy, out) ->
                            out.number(copy.segment())
                                    .number(copy.generation())
                                    .number(copy.count())
                                    .number(copy.node()));

    static final VerbRow<GenerationCommand.Blocks> BLOCKS =
            new VerbRow<>(
                    GenerationCommand.Blocks.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.BATCH,
                    "BLOCKS <topic> <segment> <generation> <block> <codec>",
                    in ->
                            new GenerationCommand.Blocks(
                                    in.name(),
                                    in.integer(),
                                    in.number(),
                                    in.number(),
                                    in.integer()),
                    (it, out) ->
                            out.number(it.segment())
                                    .number(it.generation())
                                    .number(it.block())
                                    .number(it.codec()));

    static final VerbRow<GenerationCommand.Read> READGEN =
            new VerbRow<>(
                    GenerationCommand.Read.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.DIRECT),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.BATCH,
                    "READGEN <topic> <segment> <generation> <offset> <maxBytes> <reach>",
                    in ->
                            new GenerationCommand.Read(
                                    in.name(),
                                    in.integer(),
                                    in.number(),
                                    in.number(),
                                    in.integer(),
                                    in.integer()),
                    (it, out) ->
                            out.number(it.segment())
                                    .number(it.generation())
                                    .number(it.offset())
                                    .number(it.maxBytes())
                                    .number(it.reach()));

    static final VerbRow<Command.Sizes> SIZES =
            new VerbRow<>(
                    Command.Sizes.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.DIRECT),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.JSON,
                    "SIZES <topic>",
                    in -> new Command.Sizes(in.name()),
                    (sizes, out) -> {});

    static final VerbRow<Command.Bulk> BULK =
            new VerbRow<>(
                    Command.Bulk.class,
                    Effect.REPEATABLE,
                    Group.REPLICATE,
                    new Routing(Scope.CLUSTER, Order.SERIAL, Lane.PARTITION),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.ENTRIES,
                    "BULK <count> <entries>",
                    in -> new Command.Bulk(in.entries()),
                    (bulk, out) -> out.entries(bulk.entries()));

    static final VerbRow<WatchCommand> WATCH =
            new VerbRow<>(
                    WatchCommand.class,
                    Effect.REPEATABLE,
                    Group.READ_ONLY,
                    new Routing(Scope.CLUSTER, Order.QUERY, Lane.DIRECT),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.OK,
                    "WATCH <node> <count> <entries>",
                    in -> new WatchCommand(in.integer(), in.entries()),
                    (watch, out) -> out.number(watch.node()).entries(watch.entries()));

    static final VerbRow<RecordCommand.Producers> PRODS =
            new VerbRow<>(
                    RecordCommand.Producers.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.DIRECT),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.PAYLOAD,
                    "PRODS <topic> <segment>",
                    in -> new RecordCommand.Producers(in.name(), in.integer()),
                    (producers, out) -> out.number(producers.segment()));

    static final VerbRow<HashEntries> HASH =
            new VerbRow<>(
                    HashEntries.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.DIRECT),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.JSON,
                    "HASH <topic> <segment> <generation> <from> <end>",
                    in ->
                            new HashEntries(
                                    in.name(), in.integer(), in.number(), in.number(), in.number()),
                    (it, out) ->
                            out.number(it.segment())
                                    .number(it.generation())
                                    .number(it.from())
                                    .number(it.end()));

    static final VerbRow<AskPacking> PACKING =
            new VerbRow<>(
                    AskPacking.class,
                    Effect.NONE,
                    Group.REPLICATE,
                    new Routing(Scope.PARTITION, Order.SERIAL, Lane.DIRECT),
                    Access.NODES,
                    new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
                    ReplyForm.JSON,
                    "PACKING <topic> <segment>",
                    in -> new AskPacking(in.name(), in.integer()),
                    (it, out) -> out.number(it.segment()));

    private ReplicaVerbs() {}
}
