package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.internal.Checks;
import io.walrus.protocol.internal.Checks.Acl;
import io.walrus.protocol.internal.Checks.Audit;
import io.walrus.protocol.internal.Checks.Listing;
import io.walrus.protocol.internal.Checks.Margin;
import io.walrus.protocol.internal.Lane;
import io.walrus.protocol.internal.Order;
import io.walrus.protocol.internal.Routing;
import io.walrus.protocol.internal.Routing.Scope;
import io.walrus.protocol.internal.VerbColumns;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The first word of a request. Each constant defines the request's {@link Command}, its syntax, the
 * form of its reply, the right that it needs, the effect of repeating it, where it is sent, and
 * which requests it may run concurrently with.
 *
 * <p>The name of the constant is sent on the wire, and consists of at most eight upper-case ASCII
 * letters.
 *
 * <p>{@link #values()} may include verbs that only nodes send, and that this page does not list.
 * They are not part of the API, and a release may remove them.
 */
public enum Verb {
    PUT(
            Command.Put.class,
            Effect.ONCE,
            Group.APPEND,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "PUT <topic> <payload>",
            in -> new Command.Put(in.name(), in.payload()),
            (put, out) -> out.payload(put.payload())),
    GET(
            Command.Get.class,
            Effect.ONCE,
            Group.SHARED_CURSOR,
            new Routing(Scope.PARTITION, Order.GET, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PAYLOAD,
            "GET <topic>",
            in -> new Command.Get(in.name())),
    FETCH(
            Command.Fetch.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.READ, Lane.DIRECT),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.FETCHED,
            "FETCH <topic> <segment> <offset>",
            in -> new Command.Fetch(in.name(), in.integer(), in.number()),
            (fetch, out) -> out.number(fetch.segment()).number(fetch.offset())),
    // A node looks up a topic that it does not know, so no client needs to forget its leaders.
    REGISTER(
            Command.Register.class,
            Effect.REPEATABLE,
            Group.CREATE,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.CREATE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "REGISTER <topic>",
            in -> new Command.Register(in.name())),
    STATE(
            Command.State.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
            Access.ANY_ON_TOPIC,
            new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "STATE <topic>",
            in -> new Command.State(in.name())),
    METRICS(
            Command.Metrics.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.NODE, Order.QUERY, Lane.DIRECT),
            Access.TOKEN,
            new Checks(Acl.NONE, Audit.NONE, Listing.METRICS, Margin.NONE),
            ReplyForm.JSON,
            "METRICS",
            in -> in.none(new Command.Metrics())),
    APPEND(
            Command.Append.class,
            Effect.ONCE,
            Group.APPEND,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE,
            "APPEND <topic> <payload>",
            in -> new Command.Append(in.name(), in.payload()),
            (append, out) -> out.payload(append.payload())),
    APPENDTO(
            Command.AppendTo.class,
            Effect.ONCE,
            Group.APPEND,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.ALLOWED),
            ReplyForm.PLACE,
            "APPENDTO <topic> <segment> <payload>",
            in -> new Command.AppendTo(in.name(), in.integer(), in.payload()),
            (append, out) -> out.number(append.segment()).payload(append.payload())),
    APPENDB(
            Command.AppendBatch.class,
            Effect.ONCE,
            Group.APPEND,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE,
            "APPENDB <topic> <count> <entries>",
            in -> new Command.AppendBatch(in.name(), in.entries()),
            (batch, out) -> out.entries(batch.entries())),
    BATCHTO(
            Command.BatchTo.class,
            Effect.ONCE,
            Group.APPEND,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.ALLOWED),
            ReplyForm.PLACE,
            "BATCHTO <topic> <segment> <count> <entries>",
            in -> new Command.BatchTo(in.name(), in.integer(), in.entries()),
            (batch, out) -> out.number(batch.segment()).entries(batch.entries())),
    APPENDP(
            Command.AppendNumbered.class,
            Effect.REPEATABLE,
            Group.APPEND,
            new Routing(Scope.PARTITION, Order.SERIAL, Lane.PARTITION),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.ALLOWED),
            ReplyForm.PLACE,
            "APPENDP <topic> <segment> <producer> <sequence> <count> <entries>",
            in ->
                    new Command.AppendNumbered(
                            in.name(), in.integer(), in.number(), in.number(), in.entries()),
            (batch, out) ->
                    out.number(batch.segment())
                            .number(batch.producer())
                            .number(batch.sequence())
                            .entries(batch.entries())),
    FIND(
            Command.Find.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.DIRECT),
            Access.WRITE,
            new Checks(Acl.WRITE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE_OR_EMPTY,
            "FIND <topic> <segment> <producer> <sequence>",
            in -> new Command.Find(in.name(), in.integer(), in.number(), in.number()),
            (find, out) ->
                    out.number(find.segment()).number(find.producer()).number(find.sequence())),
    READ(
            Command.Read.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.READ, Lane.DIRECT),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.BATCH,
            "READ <topic> <segment> <offset> <maxBytes>",
            in -> new Command.Read(in.name(), in.integer(), in.number(), in.integer()),
            (read, out) ->
                    out.number(read.segment()).number(read.offset()).number(read.maxBytes())),
    READT(
            Command.ReadTimed.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.READ, Lane.DIRECT),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.BATCH,
            "READT <topic> <segment> <offset> <maxBytes>",
            in -> new Command.ReadTimed(in.name(), in.integer(), in.number(), in.integer()),
            (it, out) -> out.number(it.segment()).number(it.offset()).number(it.maxBytes())),
    PEEK(
            Command.Peek.class,
            Effect.NONE,
            Group.SHARED_CURSOR,
            new Routing(Scope.PARTITION, Order.PEEK, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PAYLOAD,
            "PEEK <topic>",
            in -> new Command.Peek(in.name())),
    GETB(
            Command.GetBatch.class,
            Effect.ONCE,
            Group.SHARED_CURSOR,
            new Routing(Scope.PARTITION, Order.GET, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.ENTRIES,
            "GETB <topic> <maxEntries> <maxBytes>",
            in -> new Command.GetBatch(in.name(), in.integer(), in.integer()),
            (get, out) -> out.number(get.maxEntries()).number(get.maxBytes())),
    GETM(
            Command.GetCounted.class,
            Effect.ONCE,
            Group.SHARED_CURSOR,
            new Routing(Scope.PARTITION, Order.GET, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.ENTRIES,
            "GETM <topic> <maxEntries> <maxBytes>",
            in -> new Command.GetCounted(in.name(), in.integer(), in.integer()),
            (get, out) -> out.number(get.maxEntries()).number(get.maxBytes())),
    CURSOR(
            Command.Cursor.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.DESCRIBE_GROUP, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE,
            "CURSOR <topic> <name>",
            in -> new Command.Cursor(in.name(), in.name()),
            (cursor, out) -> out.word(cursor.name())),
    CURSORS(
            Command.Cursors.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.DIRECT),
            Access.READ,
            new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.GROUPS, Margin.NONE),
            ReplyForm.JSON,
            "CURSORS <topic>",
            in -> new Command.Cursors(in.name())),
    COMMIT(
            Command.Commit.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.PARTITION, Order.COMMIT, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_GROUP, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "COMMIT <topic> <name> <segment> <offset>",
            in -> new Command.Commit(in.name(), in.name(), in.integer(), in.number()),
            (commit, out) ->
                    out.word(commit.name()).number(commit.segment()).number(commit.offset())),
    SEEK(
            Command.Seek.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.PARTITION, Order.COMMIT, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_GROUP, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "SEEK <topic> <name> <segment> <offset> <toSegment> <toOffset>",
            in ->
                    new Command.Seek(
                            in.name(),
                            in.name(),
                            in.integer(),
                            in.number(),
                            in.integer(),
                            in.number()),
            (seek, out) ->
                    out.word(seek.name())
                            .number(seek.segment())
                            .number(seek.offset())
                            .number(seek.toSegment())
                            .number(seek.toOffset())),
    SKIP(
            Command.Skip.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.PARTITION, Order.METADATA, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE,
            "SKIP <topic> <segment> <offset>",
            in -> new Command.Skip(in.name(), in.integer(), in.number()),
            (skip, out) -> out.number(skip.segment()).number(skip.offset())),
    TOPICS(
            Command.Topics.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.CLUSTER, Order.QUERY, Lane.PARTITION),
            Access.TOKEN,
            new Checks(Acl.NONE, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "TOPICS",
            in -> in.none(new Command.Topics())),
    DELETE(
            Command.Delete.class,
            Effect.ONCE,
            Group.CHANGE,
            new Routing(Scope.TOPIC, Order.METADATA, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.DELETE_TOPIC, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "DELETE <topic>",
            in -> new Command.Delete(in.name())),
    WAIT(
            Command.Wait.class,
            Effect.NONE,
            Group.CHANGE,
            new Routing(Scope.PARTITION, Order.WAIT, Lane.DIRECT),
            Access.READ,
            new Checks(Acl.READ_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.OK_OR_EMPTY,
            "WAIT <topic> <segment> <offset> <timeoutMillis>",
            in -> new Command.Wait(in.name(), in.integer(), in.number(), in.integer()),
            (wait, out) ->
                    out.number(wait.segment()).number(wait.offset()).number(wait.timeoutMillis())),
    PLACE(
            Command.PlaceAt.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
            Access.READ,
            new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE,
            "PLACE <topic> <epochMillis>",
            in -> new Command.PlaceAt(in.name(), in.number()),
            (place, out) -> out.number(place.epochMillis())),
    PLACEIN(
            Command.PlaceIn.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.DIRECT),
            Access.READ,
            new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.PLACE,
            "PLACEIN <topic> <segment> <epochMillis>",
            in -> new Command.PlaceIn(in.name(), in.integer(), in.number()),
            (place, out) -> out.number(place.segment()).number(place.epochMillis())),
    HELLO(
            Command.Hello.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.NODE, Order.QUERY, Lane.PROBE),
            Access.EVERYBODY,
            new Checks(Acl.NONE, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "HELLO",
            in -> in.none(new Command.Hello())),
    HEALTH(
            Command.Health.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.NODE, Order.QUERY, Lane.HEALTH),
            Access.TOKEN,
            new Checks(Acl.NONE, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "HEALTH",
            in -> in.none(new Command.Health())),
    AUTH(
            Command.Auth.class,
            Effect.NONE,
            Group.CHANGE,
            new Routing(Scope.CLUSTER, Order.SERIAL, Lane.PARTITION),
            Access.EVERYBODY,
            new Checks(Acl.NONE, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "AUTH <token>",
            in -> new Command.Auth(in.token()),
            (auth, out) -> out.word(auth.token())),
    ROLL(
            Command.Roll.class,
            Effect.ONCE,
            Group.CHANGE,
            new Routing(Scope.PARTITION, Order.METADATA, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.ALTER_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "ROLL <topic>",
            in -> new Command.Roll(in.name())),
    READS(
            Command.Reads.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.TOPIC, Order.METADATA, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.ALTER_CONFIGS, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "READS <topic> <rule>",
            in -> new Command.Reads(in.name(), in.readRule()),
            (reads, out) -> out.word(reads.rule())),
    DRAIN(
            Command.Drain.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.NODE, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_CLUSTER, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "DRAIN",
            in -> in.none(new Command.Drain())),
    UNDRAIN(
            Command.Undrain.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.NODE, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_CLUSTER, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "UNDRAIN",
            in -> in.none(new Command.Undrain())),
    LEAVE(
            Command.Leave.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.NODE, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_CLUSTER, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "LEAVE <how>",
            in -> new Command.Leave(in.isForced()),
            (leave, out) -> out.word(leave.how())),
    REMOVE(
            Command.Remove.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.CLUSTER, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_CLUSTER, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "REMOVE <node> <how>",
            in -> new Command.Remove(in.integer(), in.isForced()),
            (remove, out) -> out.number(remove.node()).word(remove.how())),
    REPLICAS(
            Command.Replicas.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.TOPIC, Order.METADATA, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.ALTER_CONFIGS, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "REPLICAS <topic> <replicas>",
            in -> new Command.Replicas(in.name(), in.integer()),
            (set, out) -> out.number(set.replicas())),
    FACTOR(
            Command.Factor.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.CLUSTER, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_DEFAULTS, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "FACTOR <replicas>",
            in -> new Command.Factor(in.integer()),
            (set, out) -> out.number(set.replicas())),
    KEEP(
            Command.Keep.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.TOPIC, Order.METADATA, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.ALTER_CONFIGS, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "KEEP <topic> <retention>",
            in -> new Command.Keep(in.name(), in.retention()),
            (keep, out) -> out.word(Retention.word(keep.rule()))),
    KEEPALL(
            Command.KeepAll.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.CLUSTER, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_DEFAULTS, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "KEEPALL <retention>",
            in -> new Command.KeepAll(in.retention().orElse(Retention.EVERYTHING)),
            (keep, out) -> out.word(keep.rule().word())),
    EXCESS(
            Command.Excess.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.RETENTION),
            Access.ADMIN,
            new Checks(Acl.DESCRIBE_CONFIGS, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "EXCESS <topic> <retention>",
            in -> new Command.Excess(in.name(), in.retention()),
            (excess, out) -> out.word(Retention.word(excess.rule()))),
    STORE(ReplicaVerbs.STORE),
    STORECUR(ReplicaVerbs.STORECUR),
    FENCE(ReplicaVerbs.FENCE),
    COPY(ReplicaVerbs.COPY),
    RAW(ReplicaVerbs.RAW),
    SIZES(ReplicaVerbs.SIZES),
    GROUPSET(GroupVerbs.GROUPSET),
    GROUPKEY(GroupVerbs.GROUPKEY),
    GROUPDEL(GroupVerbs.GROUPDEL),
    GROUP(GroupVerbs.GROUP),
    GROUPS(GroupVerbs.GROUPS),
    TAKE(GroupVerbs.TAKE),
    ACK(GroupVerbs.ACK),
    GIVEBACK(GroupVerbs.GIVEBACK),
    EXTEND(GroupVerbs.EXTEND),
    REDRIVE(GroupVerbs.REDRIVE),
    TAKER(GroupVerbs.TAKER),

    APPENDR(RecordVerbs.APPENDR),
    READR(RecordVerbs.READR),
    GETR(RecordVerbs.GETR),
    LOCATE(OffsetVerbs.LOCATE),
    OFFSETOF(OffsetVerbs.OFFSETOF),
    OFFSETS(OffsetVerbs.OFFSETS),
    TRIM(OffsetVerbs.TRIM),
    PARTS(RecordVerbs.PARTS),
    COMMITS(KafkaVerbs.COMMITS),
    SHARED(CursorVerbs.SHARED),
    KGROUPS(KafkaVerbs.KGROUPS),
    PRODS(ReplicaVerbs.PRODS),
    KCONFIG(KafkaVerbs.KCONFIG),

    BULK(ReplicaVerbs.BULK),

    WAITANY(RecordVerbs.WAITANY),
    CURSDEL(CursorVerbs.CURSDEL),
    GROUPMOV(GroupVerbs.GROUPMOV),
    CATALOG(BackupVerbs.CATALOG),
    SNAPSHOT(BackupVerbs.SNAPSHOT),
    DUMP(BackupVerbs.DUMP),
    RESTORE(BackupVerbs.RESTORE),
    LOAD(BackupVerbs.LOAD),
    MISSING(LossVerbs.MISSING),
    GIVEUP(LossVerbs.GIVEUP),
    DIGEST(BackupVerbs.DIGEST),
    KREADERS(KafkaVerbs.KREADERS),
    KGROUP(KafkaVerbs.KGROUP),
    READX(RecordVerbs.READX),
    SNAPX(BackupVerbs.SNAPX),
    DUMPX(BackupVerbs.DUMPX),
    LOADX(BackupVerbs.LOADX),
    PAUSE(BackupVerbs.PAUSE),
    CONFIG(
            ConfigCommand.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.TOPIC, Order.METADATA, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.ALTER_CONFIGS, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "CONFIG <topic> <settings>",
            in -> ConfigCommand.parse(in.name(), in.text()),
            (config, out) -> out.word(config.text())),
    USAGE(
            UsageCommand.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
            Access.ANY_ON_TOPIC,
            new Checks(Acl.DESCRIBE_TOPIC, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "USAGE <topic>",
            in -> new UsageCommand(in.name())),
    TIMEIN(
            TimestampCommand.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.DIRECT),
            Access.NODES,
            new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
            ReplyForm.JSON,
            "TIMEIN <topic> <segment> <generation> <offset> <epochMillis>",
            in ->
                    new TimestampCommand(
                            in.name(), in.integer(), in.number(), in.number(), in.number()),
            (it, out) ->
                    out.number(it.segment())
                            .number(it.generation())
                            .number(it.offset())
                            .number(it.epochMillis())),
    UPGRADE(
            Command.Upgrade.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.CLUSTER, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.ALTER_CLUSTER, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "UPGRADE <level>",
            in -> new Command.Upgrade(in.integer()),
            (upgrade, out) -> out.number(upgrade.level())),
    COPYGEN(ReplicaVerbs.COPYGEN),
    BLOCKS(ReplicaVerbs.BLOCKS),
    READGEN(ReplicaVerbs.READGEN),
    WATCH(ReplicaVerbs.WATCH),
    TXINIT(TransactionVerbs.TXINIT),
    TXAPPEND(TransactionVerbs.TXAPPEND),
    TXCURSOR(TransactionVerbs.TXCURSOR),
    TXACK(TransactionVerbs.TXACK),
    TXEND(TransactionVerbs.TXEND),
    TXSTATE(TransactionVerbs.TXSTATE),
    TXLIST(TransactionVerbs.TXLIST),
    TXSHOW(TransactionVerbs.TXSHOW),
    TXABORT(TransactionVerbs.TXABORT),
    TXCALL(TransactionVerbs.TXCALL),
    TXMARK(TransactionVerbs.TXMARK),
    TXOPEN(TransactionVerbs.TXOPEN),
    CURSCALL(CursorVerbs.CURSCALL),
    COUNT(OffsetVerbs.COUNT),
    ASIDE(LossVerbs.ASIDE),
    ASIDEGET(LossVerbs.ASIDEGET),
    ASIDEDEL(LossVerbs.ASIDEDEL),
    TXCHECK(TransactionVerbs.TXCHECK),
    TXREAD(TransactionVerbs.TXREAD),
    PREVIEW(
            PreviewCommand.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.PARTITION, Order.QUERY, Lane.PARTITION),
            Access.ADMIN,
            new Checks(Acl.PREVIEW, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "PREVIEW <topic> <changes>",
            in -> PreviewCommand.parse(in.name(), in.text()),
            (preview, out) -> out.word(preview.text())),
    PAUSEX(BackupVerbs.PAUSEX),
    LOADP(BackupVerbs.LOADP),
    APPENDZ(BatchVerbs.APPENDZ),
    READZ(BatchVerbs.READZ),
    SCRUB(
            Command.Scrub.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            new Routing(Scope.NODE, Order.METADATA, Lane.DIRECT),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.OPERATE, Audit.NONE, Listing.NONE, Margin.NONE),
            ReplyForm.JSON,
            "SCRUB <what>",
            in -> new Command.Scrub(in.either("start", "status")),
            (scrub, out) -> out.word(scrub.starts() ? "start" : "status")),
    LEADER(OffsetVerbs.LEADER),
    APPENDIF(RecordVerbs.APPENDIF),
    KOFFSETS(KafkaVerbs.KOFFSETS),
    KSTORE(KafkaVerbs.KSTORE),
    POLICY(PolicyVerbs.POLICY),
    POLSET(PolicyVerbs.POLSET),
    POLCHECK(PolicyVerbs.POLCHECK),
    CLAIM(
            Command.ClaimStore.class,
            Effect.ONCE,
            Group.CHANGE,
            new Routing(Scope.CLUSTER, Order.METADATA, Lane.PARTITION),
            Access.ADMIN_ON_ALL,
            new Checks(Acl.CLAIM_STORE, Audit.RECORDED, Listing.NONE, Margin.NONE),
            ReplyForm.OK,
            "CLAIM <objects>",
            in -> new Command.ClaimStore(in.either("adopt", "leave")),
            (claim, out) -> out.word(claim.adopts() ? "adopt" : "leave")),
    HASOBJ(
            Command.HasObject.class,
            Effect.NONE,
            Group.READ_ONLY,
            new Routing(Scope.CLUSTER, Order.QUERY, Lane.OBJECT_STORE),
            Access.NODES,
            new Checks(Acl.NODES, Audit.NONE, Listing.NONE, Margin.ALLOWED),
            ReplyForm.OK,
            "HASOBJ <key> <bytes>",
            in -> new Command.HasObject(in.text(), in.number()),
            (asked, out) -> out.word(asked.key()).number(asked.bytes())),
    READKEY(RecordVerbs.READKEY),
    CREATE(RecordVerbs.CREATE),
    APPENDK(RecordVerbs.APPENDK),
    TAKEZ(GroupVerbs.TAKEZ),
    TAKEANY(GroupVerbs.TAKEANY),
    SETTLE(OffsetVerbs.SETTLE),
    HISTORY(RecordVerbs.HISTORY),
    EXCUSE(GroupVerbs.EXCUSE),
    REJECT(GroupVerbs.REJECT),
    /**
     * @hidden
     */
    ROLLSEG(ReplicaVerbs.ROLLSEG),
    /**
     * @hidden
     */
    HASH(ReplicaVerbs.HASH),
    /**
     * @hidden
     */
    PACKING(ReplicaVerbs.PACKING),
    /**
     * @hidden
     */
    QUIESCE(CursorVerbs.QUIESCE),
    /**
     * @hidden
     */
    KFLUSH(KafkaVerbs.KFLUSH),
    /**
     * @hidden
     */
    KPIN(KafkaVerbs.KPIN),
    UNINDEX(OffsetVerbs.UNINDEX),
    /**
     * @hidden
     */
    KEYRUN(OffsetVerbs.KEYRUN);

    /** The effect of sending the same request twice. */
    public enum Effect {
        /** The request changes nothing on the server. */
        NONE,
        /** The request is idempotent: repeating it changes nothing further. */
        REPEATABLE,
        /**
         * The request is not idempotent: repeating it may, for example, store a duplicate or
         * consume another entry.
         */
        ONCE
    }

    /**
     * A class of requests that may run concurrently on one connection. Requests of different
     * classes never overlap, so a pipelined PUT, GET and PUT are executed in that order.
     */
    public enum Group {
        /**
         * Appends. Any number may run concurrently, and those for one topic are stored in order.
         */
        APPEND,
        /** Reads at the shared cursor. Those for one topic are served in order. */
        SHARED_CURSOR,
        /** Requests that create topics. Any number may run concurrently. */
        CREATE,
        /** Requests that change nothing. */
        READ_ONLY,
        /** Requests that run one at a time. */
        CHANGE,
        /** Requests between nodes. They start in order, and any number may run concurrently. */
        REPLICATE,
        /**
         * Requests from the workers of a group. They start in order, and any number may run
         * concurrently.
         */
        WORK
    }

    /** The right that a request needs on a server that requires tokens. */
    public enum Access {
        /** No token is required. */
        EVERYBODY,
        /** Any valid token is sufficient. */
        TOKEN,
        /** Any right on the topic is sufficient. */
        ANY_ON_TOPIC,
        /** The read right on the topic is required. */
        READ,
        /** The write right on the topic is required. */
        WRITE,
        /** The admin right on the topic is required. */
        ADMIN,
        /** The admin right on all topics is required, which also covers the nodes. */
        ADMIN_ON_ALL,
        /** Only the nodes of the cluster may send the request. No client token allows it. */
        NODES
    }

    static final int NAME_BYTES_MAX = 8;

    private final VerbRow<?> row;
    private final List<String> arguments;
    private final byte[] ascii;

    /** A request with nothing behind its verb, or behind its topic. */
    Verb(
            Class<? extends Command> kind,
            Effect effect,
            Group group,
            Routing routing,
            Access access,
            Checks checks,
            ReplyForm reply,
            String usage,
            Function<Arguments, Command> reader) {
        this(
                kind,
                effect,
                group,
                routing,
                access,
                checks,
                reply,
                usage,
                reader,
                (command, out) -> {});
    }

    /** See {@link VerbRow}. */
    <C extends Command> Verb(
            Class<? extends Command> kind,
            Effect effect,
            Group group,
            Routing routing,
            Access access,
            Checks checks,
            ReplyForm reply,
            String usage,
            Function<Arguments, C> reader,
            BiConsumer<C, ArgumentWriter> writer) {
        this(
                new VerbRow<>(
                        kind, effect, group, routing, access, checks, reply, usage, reader,
                        writer));
    }

    Verb(VerbRow<?> row) {
        this.row = row;
        this.arguments = row.arguments();
        this.ascii = name().getBytes(StandardCharsets.US_ASCII);
        VerbColumns.assign(this, row.routing(), row.checks());
    }

    /** Returns the class of this verb's commands. */
    public Class<? extends Command> kind() {
        return row.kind();
    }

    /**
     * Returns the effect of repeating the request, which determines whether it may be resent after
     * a lost reply.
     */
    public Effect effect() {
        return row.effect();
    }

    /** Returns the class of requests that this one may run concurrently with on a connection. */
    public Group group() {
        return row.group();
    }

    /** Returns the right that the request needs. */
    public Access access() {
        return row.access();
    }

    /** Returns the syntax of the request, for example {@code PUT <topic> <payload>}. */
    public String usage() {
        return row.usage();
    }

    /** Returns the syntax of the reply, for example {@code OK <payload> or EMPTY}. */
    public String replyUsage() {
        return row.reply().usage();
    }

    ReplyForm reply() {
        return row.reply();
    }

    /** Names of the arguments, in order. */
    List<String> arguments() {
        return arguments;
    }

    Command read(Arguments in) {
        return row.reader().apply(in);
    }

    /** Appends the arguments behind the topic. */
    void write(Command command, Buffer out) {
        row.write(command, new ArgumentWriter(out));
    }

    byte[] ascii() {
        return ascii;
    }
}
