package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * The first word of a request. One row for each: what a repeat of it does, what it may run beside,
 * which right it needs, how it is answered, how it is written, and its {@link Command}.
 *
 * <p>The name of the constant is the word on the wire, upper case, at most eight ASCII letters.
 */
public enum Verb {
    PUT(
            Command.Put.class,
            Effect.ONCE,
            Group.APPEND,
            Access.WRITE,
            ReplyForm.OK,
            "PUT <topic> <payload>",
            in -> new Command.Put(in.name(), in.payload()),
            (put, out) -> out.payload(put.payload())),
    GET(
            Command.Get.class,
            Effect.ONCE,
            Group.SHARED_CURSOR,
            Access.READ,
            ReplyForm.PAYLOAD,
            "GET <topic>",
            in -> new Command.Get(in.name())),
    FETCH(
            Command.Fetch.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.FETCHED,
            "FETCH <topic> <segment> <offset>",
            in -> new Command.Fetch(in.name(), in.integer(), in.number()),
            (fetch, out) -> out.number(fetch.segment()).number(fetch.offset())),
    REGISTER(
            Command.Register.class,
            Effect.REPEATABLE,
            Group.CREATE,
            Access.ADMIN,
            ReplyForm.OK,
            "REGISTER <topic>",
            in -> new Command.Register(in.name())),
    STATE(
            Command.State.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.ANY_ON_TOPIC,
            ReplyForm.JSON,
            "STATE <topic>",
            in -> new Command.State(in.name())),
    METRICS(
            Command.Metrics.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.TOKEN,
            ReplyForm.JSON,
            "METRICS",
            in -> in.none(new Command.Metrics())),
    APPEND(
            Command.Append.class,
            Effect.ONCE,
            Group.APPEND,
            Access.WRITE,
            ReplyForm.PLACE,
            "APPEND <topic> <payload>",
            in -> new Command.Append(in.name(), in.payload()),
            (append, out) -> out.payload(append.payload())),
    APPENDTO(
            Command.AppendTo.class,
            Effect.ONCE,
            Group.APPEND,
            Access.WRITE,
            ReplyForm.PLACE,
            "APPENDTO <topic> <segment> <payload>",
            in -> new Command.AppendTo(in.name(), in.integer(), in.payload()),
            (append, out) -> out.number(append.segment()).payload(append.payload())),
    APPENDB(
            Command.AppendBatch.class,
            Effect.ONCE,
            Group.APPEND,
            Access.WRITE,
            ReplyForm.PLACE,
            "APPENDB <topic> <count> <entries>",
            in -> new Command.AppendBatch(in.name(), in.entries()),
            (batch, out) -> out.entries(batch.entries())),
    BATCHTO(
            Command.BatchTo.class,
            Effect.ONCE,
            Group.APPEND,
            Access.WRITE,
            ReplyForm.PLACE,
            "BATCHTO <topic> <segment> <count> <entries>",
            in -> new Command.BatchTo(in.name(), in.integer(), in.entries()),
            (batch, out) -> out.number(batch.segment()).entries(batch.entries())),
    APPENDP(
            Command.AppendNumbered.class,
            Effect.REPEATABLE,
            Group.APPEND,
            Access.WRITE,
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
            Access.WRITE,
            ReplyForm.PLACE_OR_EMPTY,
            "FIND <topic> <segment> <producer> <sequence>",
            in -> new Command.Find(in.name(), in.integer(), in.number(), in.number()),
            (find, out) ->
                    out.number(find.segment()).number(find.producer()).number(find.sequence())),
    READ(
            Command.Read.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.BATCH,
            "READ <topic> <segment> <offset> <maxBytes>",
            in -> new Command.Read(in.name(), in.integer(), in.number(), in.integer()),
            (read, out) ->
                    out.number(read.segment()).number(read.offset()).number(read.maxBytes())),
    READT(
            Command.ReadTimed.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.BATCH,
            "READT <topic> <segment> <offset> <maxBytes>",
            in -> new Command.ReadTimed(in.name(), in.integer(), in.number(), in.integer()),
            (it, out) -> out.number(it.segment()).number(it.offset()).number(it.maxBytes())),
    PEEK(
            Command.Peek.class,
            Effect.NONE,
            Group.SHARED_CURSOR,
            Access.READ,
            ReplyForm.PAYLOAD,
            "PEEK <topic>",
            in -> new Command.Peek(in.name())),
    GETB(
            Command.GetBatch.class,
            Effect.ONCE,
            Group.SHARED_CURSOR,
            Access.READ,
            ReplyForm.ENTRIES,
            "GETB <topic> <maxEntries> <maxBytes>",
            in -> new Command.GetBatch(in.name(), in.integer(), in.integer()),
            (get, out) -> out.number(get.maxEntries()).number(get.maxBytes())),
    GETM(
            Command.GetCounted.class,
            Effect.ONCE,
            Group.SHARED_CURSOR,
            Access.READ,
            ReplyForm.ENTRIES,
            "GETM <topic> <maxEntries> <maxBytes>",
            in -> new Command.GetCounted(in.name(), in.integer(), in.integer()),
            (get, out) -> out.number(get.maxEntries()).number(get.maxBytes())),
    CURSOR(
            Command.Cursor.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.PLACE,
            "CURSOR <topic> <name>",
            in -> new Command.Cursor(in.name(), in.name()),
            (cursor, out) -> out.word(cursor.name())),
    CURSORS(
            Command.Cursors.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.JSON,
            "CURSORS <topic>",
            in -> new Command.Cursors(in.name())),
    COMMIT(
            Command.Commit.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.READ,
            ReplyForm.OK,
            "COMMIT <topic> <name> <segment> <offset>",
            in -> new Command.Commit(in.name(), in.name(), in.integer(), in.number()),
            (commit, out) ->
                    out.word(commit.name()).number(commit.segment()).number(commit.offset())),
    SEEK(
            Command.Seek.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.READ,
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
            Access.READ,
            ReplyForm.PLACE,
            "SKIP <topic> <segment> <offset>",
            in -> new Command.Skip(in.name(), in.integer(), in.number()),
            (skip, out) -> out.number(skip.segment()).number(skip.offset())),
    TOPICS(
            Command.Topics.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.TOKEN,
            ReplyForm.JSON,
            "TOPICS",
            in -> in.none(new Command.Topics())),
    DELETE(
            Command.Delete.class,
            Effect.ONCE,
            Group.CHANGE,
            Access.ADMIN,
            ReplyForm.OK,
            "DELETE <topic>",
            in -> new Command.Delete(in.name())),
    WAIT(
            Command.Wait.class,
            Effect.NONE,
            Group.CHANGE,
            Access.READ,
            ReplyForm.OK_OR_EMPTY,
            "WAIT <topic> <segment> <offset> <timeoutMillis>",
            in -> new Command.Wait(in.name(), in.integer(), in.number(), in.integer()),
            (wait, out) ->
                    out.number(wait.segment()).number(wait.offset()).number(wait.timeoutMillis())),
    PLACE(
            Command.PlaceAt.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.PLACE,
            "PLACE <topic> <epochMillis>",
            in -> new Command.PlaceAt(in.name(), in.number()),
            (place, out) -> out.number(place.epochMillis())),
    PLACEIN(
            Command.PlaceIn.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.READ,
            ReplyForm.PLACE,
            "PLACEIN <topic> <segment> <epochMillis>",
            in -> new Command.PlaceIn(in.name(), in.integer(), in.number()),
            (place, out) -> out.number(place.segment()).number(place.epochMillis())),
    HELLO(
            Command.Hello.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.EVERYBODY,
            ReplyForm.JSON,
            "HELLO",
            in -> in.none(new Command.Hello())),
    AUTH(
            Command.Auth.class,
            Effect.NONE,
            Group.CHANGE,
            Access.EVERYBODY,
            ReplyForm.OK,
            "AUTH <token>",
            in -> new Command.Auth(in.token()),
            (auth, out) -> out.word(auth.token())),
    ROLL(
            Command.Roll.class,
            Effect.ONCE,
            Group.CHANGE,
            Access.ADMIN,
            ReplyForm.OK,
            "ROLL <topic>",
            in -> new Command.Roll(in.name())),
    READS(
            Command.Reads.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN,
            ReplyForm.OK,
            "READS <topic> <rule>",
            in -> new Command.Reads(in.name(), in.readRule()),
            (reads, out) -> out.word(reads.rule())),
    DRAIN(
            Command.Drain.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN_ON_ALL,
            ReplyForm.OK,
            "DRAIN",
            in -> in.none(new Command.Drain())),
    UNDRAIN(
            Command.Undrain.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN_ON_ALL,
            ReplyForm.OK,
            "UNDRAIN",
            in -> in.none(new Command.Undrain())),
    LEAVE(
            Command.Leave.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN_ON_ALL,
            ReplyForm.OK,
            "LEAVE <how>",
            in -> new Command.Leave(in.isForced()),
            (leave, out) -> out.word(leave.how())),
    REMOVE(
            Command.Remove.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN_ON_ALL,
            ReplyForm.OK,
            "REMOVE <node> <how>",
            in -> new Command.Remove(in.integer(), in.isForced()),
            (remove, out) -> out.number(remove.node()).word(remove.how())),
    REPLICAS(
            Command.Replicas.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN,
            ReplyForm.OK,
            "REPLICAS <topic> <replicas>",
            in -> new Command.Replicas(in.name(), in.integer()),
            (set, out) -> out.number(set.replicas())),
    FACTOR(
            Command.Factor.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN_ON_ALL,
            ReplyForm.OK,
            "FACTOR <replicas>",
            in -> new Command.Factor(in.integer()),
            (set, out) -> out.number(set.replicas())),
    KEEP(
            Command.Keep.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN,
            ReplyForm.OK,
            "KEEP <topic> <retention>",
            in -> new Command.Keep(in.name(), in.retention()),
            (keep, out) -> out.word(Retention.word(keep.rule()))),
    KEEPALL(
            Command.KeepAll.class,
            Effect.REPEATABLE,
            Group.CHANGE,
            Access.ADMIN_ON_ALL,
            ReplyForm.OK,
            "KEEPALL <retention>",
            in -> new Command.KeepAll(in.retention().orElse(Retention.EVERYTHING)),
            (keep, out) -> out.word(keep.rule().word())),
    EXCESS(
            Command.Excess.class,
            Effect.NONE,
            Group.READ_ONLY,
            Access.ADMIN,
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
    REDRIVE(GroupVerbs.REDRIVE);

    /** What sending the same request twice leads to. */
    public enum Effect {
        /** Changes nothing on the server. */
        NONE,
        /** Changes something, and a second time changes nothing more. */
        REPEATABLE,
        /** A second time is a second change: a duplicate entry, or an entry consumed twice over. */
        ONCE
    }

    /**
     * Requests of one connection that may be in progress together. Those of different groups never
     * are, so that a pipelined PUT, GET, PUT happens in that order.
     */
    public enum Group {
        /** Adds entries; any number together, each topic's in order. */
        APPEND,
        /** Reads under the shared cursor; each topic's requests are served in order. */
        SHARED_CURSOR,
        /** Creates topics; any number together. */
        CREATE,
        /** Changes nothing. */
        READ_ONLY,
        /** Alone. */
        CHANGE,
        /** Between nodes: begun in order, any number together. */
        REPLICATE,
        /** Workers of a group: begun in order, any number together. */
        WORK
    }

    /** What a token must allow where tokens are in force. */
    public enum Access {
        /** Needs no token. */
        EVERYBODY,
        /** Any valid token. */
        TOKEN,
        /** Any right on the topic. */
        ANY_ON_TOPIC,
        READ,
        WRITE,
        ADMIN,
        /** The right to administrate all topics, and with them the nodes. */
        ADMIN_ON_ALL,
        /** The nodes of the cluster only, whatever token a client has. */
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
            Access access,
            ReplyForm reply,
            String usage,
            Function<Arguments, Command> reader) {
        this(kind, effect, group, access, reply, usage, reader, (command, out) -> {});
    }

    /** See {@link VerbRow}. */
    <C extends Command> Verb(
            Class<? extends Command> kind,
            Effect effect,
            Group group,
            Access access,
            ReplyForm reply,
            String usage,
            Function<Arguments, C> reader,
            BiConsumer<C, ArgumentWriter> writer) {
        this(new VerbRow<>(kind, effect, group, access, reply, usage, reader, writer));
    }

    Verb(VerbRow<?> row) {
        this.row = row;
        this.arguments = row.arguments();
        this.ascii = name().getBytes(StandardCharsets.US_ASCII);
    }

    /** The record of its requests. */
    public Class<? extends Command> kind() {
        return row.kind();
    }

    /** What a repeat does; decides whether a request whose reply was lost may be sent again. */
    public Effect effect() {
        return row.effect();
    }

    /** What it may be in progress together with on one connection. */
    public Group group() {
        return row.group();
    }

    /** What a token must allow. */
    public Access access() {
        return row.access();
    }

    /** How the request is written, for example {@code PUT <topic> <payload>}. */
    public String usage() {
        return row.usage();
    }

    /** How the request is answered, for example {@code OK <payload> or EMPTY}. */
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
