package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.SocketAddress;
import io.walrus.client.common.Contexts;
import io.walrus.client.common.ServerAddress;
import io.walrus.client.connection.Connections;
import io.walrus.internal.InProcessLink;
import io.walrus.internal.RunningStreams;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.PlacedRead;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import io.walrus.report.PartitionStatus;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The verbs as futures of values, over any transport. */
final class VerbClient implements WalrusClient {

    private final Vertx vertx;
    private final Context eventLoop;
    private final CommandTransport transport;

    /** Identifies this client among the {@link RunningStreams}. */
    private final Object identity;

    private final Incarnations incarnations = new Incarnations(System::nanoTime);
    private final RecordFallback toPayloads = new RecordFallback(System::nanoTime);
    private final RecordFallback toOffsets = new RecordFallback(System::nanoTime);
    private final RecordFallback toConsecutive =
            new RecordFallback(System::nanoTime, Incarnations.RECHECK_NANOS);

    private final PartitionCounts counts;
    private final KeyConditions conditions;
    private final KeyRequests keyReads;
    private final KeyTurns decisions;
    private final PartitionRouter router;
    private final TransactionPool transactions;
    private final int frameBytesMax;
    private final Tracing tracing;
    private final ClientMetrics metrics;

    /** Null unless the client uses TCP. */
    private final @Nullable Connections connections;

    /** Null where appends are sent as they are. */
    private final IdempotentAppends appends;

    /** Null unless this is the client of an embedded node, and resends appends. */
    private final @Nullable InProcessTransport inProcess;

    VerbClient(Vertx vertx, CommandTransport transport) {
        this(vertx, transport, new WalrusClientOptions());
    }

    VerbClient(Vertx vertx, CommandTransport transport, WalrusClientOptions options) {
        this(vertx, transport, transport, null, null, options, null, null);
    }

    private VerbClient(
            Vertx vertx,
            CommandTransport transport,
            Object identity,
            @Nullable Connections connections,
            @Nullable IdempotentAppends appends,
            WalrusClientOptions options,
            @Nullable SocketAddress server,
            @Nullable InProcessTransport inProcess) {
        this.inProcess = inProcess;
        this.vertx = vertx;
        this.transport = transport;
        this.identity = identity;
        this.connections = connections;
        this.appends = appends;
        this.eventLoop = Contexts.eventLoopOf(vertx.getOrCreateContext());
        this.counts =
                new PartitionCounts(
                        this::lookUpPartitions,
                        connections != null || identity instanceof InProcessLink,
                        System::nanoTime);
        this.router =
                new PartitionRouter(
                        eventLoop, counts, this::appendNanos, options.getRequestTimeoutMillis());
        this.keyReads = new KeyRequests(eventLoop, this::keyReadAttempts);
        this.decisions = new KeyTurns(eventLoop, "decisions");
        this.conditions =
                new KeyConditions(
                        counts,
                        keyReads,
                        new KeyRequests(eventLoop, command -> attempts(command, true)));
        this.tracing = new Tracing(eventLoop, options, server);
        this.metrics = options.getMetrics();
        this.frameBytesMax = options.getFrameBytesMax();
        this.transactions =
                new TransactionPool(
                        new TransactionRequests(this, eventLoop, options, System::nanoTime),
                        options.getPendingMax());
    }

    static VerbClient create(Vertx vertx, WalrusClientOptions options) {
        Context eventLoop = Contexts.eventLoopOf(vertx.getOrCreateContext());
        ClientMetrics metrics = options.getMetrics();
        var connections =
                new Connections(
                        eventLoop,
                        options,
                        options.credentials(),
                        (command, isLongPoll, reply) ->
                                Measurements.request(metrics, command, isLongPoll, reply));
        var verticleEnd = UndeployHook.ofClient(eventLoop, connections, connections::closeNow);
        connections.allEnded().onComplete(ended -> verticleEnd.cancel());
        IdempotentAppends appends =
                options.isStoredOnce() ? appendsOver(connections, eventLoop, options) : null;
        SocketAddress server = ServerAddress.parse(options.getAddresses().get(0));
        return new VerbClient(
                vertx,
                connections.transport(),
                connections,
                connections,
                appends,
                options,
                server,
                null);
    }

    private static IdempotentAppends appendsOver(
            Connections connections, Context eventLoop, WalrusClientOptions options) {
        var appends =
                new IdempotentAppends(
                        eventLoop.owner(),
                        eventLoop,
                        connections.connectToLeaders(),
                        options,
                        connections.appendClock());
        connections.transportEnded().onComplete(ended -> appends.abandon());
        return appends;
    }

    static VerbClient over(Vertx vertx, CommandTransport given, WalrusClientOptions options) {
        Context eventLoop = Contexts.eventLoopOf(vertx.getOrCreateContext());
        InProcessTransport inProcess =
                given instanceof InProcessLink link && options.isStoredOnce()
                        ? new InProcessTransport(eventLoop, given, link, options)
                        : null;
        // Two clients may share an application's own transport, but never a link to a node.
        Object identity = given instanceof InProcessLink ? given : new Object();
        var transport =
                new CallerContextTransport(
                        vertx,
                        inProcess == null ? given : inProcess,
                        identity,
                        options.getMetrics());
        if (given instanceof InProcessLink link) {
            // This also removes the client's hook, which would keep the stopped node in the heap.
            link.beforeStop(transport::close);
        }
        IdempotentAppends appends = inProcess == null ? null : inProcess.appends();
        return new VerbClient(vertx, transport, identity, null, appends, options, null, inProcess);
    }

    @Override
    public Future<Void> register(String topic) {
        return done(new Command.Register(topic));
    }

    @Override
    public Future<Void> put(String topic, Buffer payload) {
        return tracing.isEnabled()
                ? tracing.send(
                        topic,
                        recordsOf(List.of(payload)),
                        traced -> putUntraced(topic, traced.get(0)))
                : putUntraced(topic, payload);
    }

    private static List<TopicRecord> recordsOf(List<Buffer> payloads) {
        return payloads.stream().map(Objects::requireNonNull).map(TopicRecord::of).toList();
    }

    /** Appends a record that already has its trace headers, if it needs any. */
    Future<Void> putUntraced(String topic, TopicRecord record) {
        return record.isPlain()
                ? putUntraced(topic, record.payload())
                : appendUntraced(topic, List.of(record)).mapEmpty();
    }

    private Future<Void> putUntraced(String topic, Buffer payload) {
        var put = new Command.Put(topic, payload);
        long calledNanos = appendNanos();
        PartitionRouter.Append<Void> send =
                known ->
                        known == null
                                ? putWhole(put, calledNanos)
                                : putSplit(put, known, calledNanos);
        return inTurn(payload::length, () -> router.send(topic, payload.length(), false, send));
    }

    /** Every append outside a transaction starts here, before it is routed. */
    private <T> Future<T> inTurn(LongSupplier bytes, Supplier<Future<T>> append) {
        return inProcess == null ? append.get() : inProcess.append(bytes.getAsLong(), append);
    }

    private Future<Place> appendInTurn(Command.OnTopic command) {
        return inTurn(command::entryBytes, () -> append(command));
    }

    /** Asks partition 0, because the state of a whole topic grows with its partitions. */
    private Future<JsonObject> lookUpPartitions(String topic, OptionalLong calledNanos) {
        var state = new Command.State(Partition.of(topic).name());
        Future<Reply> reply =
                inProcess == null
                        ? sendSince(state, calledNanos.orElseGet(this::appendNanos))
                        : inProcess.sendAhead(state);
        return read(reply, state, VerbClient::json);
    }

    /**
     * A node routes a PUT itself, but refuses a batch on the plain name of a partitioned topic. A
     * PUT could then overtake the batch, so it is sent as a batch too.
     */
    private Future<Void> putWhole(Command.Put put, long calledNanos) {
        return appends == null && router.mayReroute(put.topic())
                ? append(new Command.AppendBatch(put.topic(), put.entries()), calledNanos)
                        .mapEmpty()
                : put(put, calledNanos);
    }

    private Future<Void> putSplit(Command.Put put, PartitionCounts.Known known, long calledNanos) {
        Buffer key = KeyedEntry.keyOf(TopicRecord.of(put.payload()));
        String partition = known.targets().of(key, put.payload().length()).name();
        return put(new Command.Put(partition, put.payload()), calledNanos);
    }

    private Future<Void> put(Command.Put put, long calledNanos) {
        return Measurements.append(
                metrics,
                put,
                appends == null
                        ? read(sendSince(put, calledNanos), put, VerbClient::ok)
                        : produce(put, calledNanos).mapEmpty());
    }

    @Override
    public Future<Optional<Buffer>> get(String topic) {
        return call(new Command.Get(topic), VerbClient::payload);
    }

    @Override
    public Future<Optional<Entry>> fetch(String topic, int segment, long offset) {
        return new RecordFetch(this, topic).at(new Place(segment, offset));
    }

    Future<Optional<Entry>> fetchPayload(String topic, int segment, long offset) {
        return call(
                new Command.Fetch(topic, segment, offset),
                reply -> {
                    if (reply instanceof Reply.Fetched fetched) {
                        return Optional.of(
                                new Entry(
                                        segment,
                                        // The node starts after a hole.
                                        Math.max(offset, fetched.nextOffset() - 1),
                                        fetched.nextOffset(),
                                        fetched.payload(),
                                        Partition.of(topic).index(),
                                        Entry.plain(fetched.payload())));
                    }
                    return nothing(reply);
                });
    }

    @Override
    public Future<Place> append(String topic, Buffer payload) {
        return appendTraced(new Command.Append(topic, payload));
    }

    @Override
    public Future<Place> appendBatch(String topic, List<Buffer> payloads) {
        return appendTraced(new Command.AppendBatch(topic, payloads));
    }

    private Future<Place> appendTraced(Command.OnTopic plain) {
        if (!tracing.isEnabled()) {
            return appendInTurn(plain);
        }
        return tracing.send(
                plain.topic(),
                recordsOf(plain.entries()),
                traced ->
                        traced.get(0).isPlain()
                                ? appendInTurn(plain)
                                : new RecordBatch(plain.topic(), traced, this::appendInTurn)
                                        .appendWhole()
                                        .map(places -> places.get(0).place()));
    }

    @Override
    public Future<List<RecordPlace>> appendRecords(String topic, List<TopicRecord> records) {
        return tracing.isEnabled()
                ? tracing.send(topic, records, traced -> appendUntraced(topic, traced))
                : appendUntraced(topic, records);
    }

    @Override
    public Future<Long> appendIfAt(
            String partition, long expectedOffset, List<TopicRecord> records) {
        return traced(
                partition,
                records,
                batch ->
                        new RecordBatch(partition, batch, this::appendInTurn)
                                .appendIfAt(expectedOffset));
    }

    @Override
    public Future<Long> appendIfUnchanged(
            String topic, Buffer key, long sinceOffset, List<TopicRecord> records) {
        return traced(
                TopicName.check(topic),
                KeyConditions.checked(key, sinceOffset, records),
                keyed -> {
                    var batch = new RecordBatch(topic, keyed, this::append);
                    PartitionRouter.Append<Long> send =
                            known -> conditions.send(topic, key, sinceOffset, batch, known);
                    return inTurn(
                            batch::bytes, () -> router.send(topic, batch.bytes(), true, send));
                });
    }

    /** Appends the update of a table, which has chosen the partition. */
    Future<Long> appendIfUnchanged(TableUpdates.Basis basis, TopicRecord record) {
        String name = basis.partition();
        return traced(
                name,
                List.of(record),
                one ->
                        new RecordBatch(name, one, this::appendInTurn)
                                .appendIfUnchanged(name, basis.partitions(), basis.offset()));
    }

    private <T> Future<T> traced(
            String topic, List<TopicRecord> records, Function<List<TopicRecord>, Future<T>> send) {
        return tracing.isEnabled() ? tracing.send(topic, records, send) : send.apply(records);
    }

    @Override
    public Future<Place> appendOnce(String topic, AppendId id, List<TopicRecord> records) {
        return appends == null || inProcess != null
                ? WalrusClient.super.appendOnce(topic, id, records)
                : appends.appendOnce(topic, id, records);
    }

    /** Costs much less than a list of one record, which has to be divided among partitions. */
    @Override
    public Future<RecordPlace> appendRecord(String topic, TopicRecord record) {
        if (tracing.isEnabled()) {
            return WalrusClient.super.appendRecord(topic, record);
        }
        RecordBatch batch = batchOf(topic, List.of(record));
        PartitionRouter.Append<RecordPlace> send =
                known ->
                        batch.appendOnly(
                                known == null ? null : known.targets(), counts.isChecked());
        return inProcess == null
                ? router.send(topic, batch.bytes(), true, send)
                : inTurn(batch::bytes, () -> router.send(topic, batch.bytes(), true, send));
    }

    /** Appends records that already have their trace headers, if they need any. */
    Future<List<RecordPlace>> appendUntraced(String topic, List<TopicRecord> records) {
        RecordBatch batch = batchOf(topic, records);
        return inTurn(batch::bytes, () -> route(topic, batch));
    }

    private RecordBatch batchOf(String topic, List<TopicRecord> records) {
        long calledNanos = appendNanos();
        return new RecordBatch(TopicName.check(topic), records, part -> append(part, calledNanos));
    }

    /** Divides records among their partitions, and passes each part to {@code send}. */
    Future<List<RecordPlace>> route(
            String topic,
            List<TopicRecord> records,
            Function<Command.OnTopic, Future<Place>> send) {
        return route(topic, new RecordBatch(TopicName.check(topic), records, send));
    }

    private Future<List<RecordPlace>> route(String topic, RecordBatch batch) {
        return router.send(
                topic,
                batch.bytes(),
                true,
                known ->
                        known == null
                                ? batch.appendWhole()
                                : batch.appendSplit(known.targets(), counts.isChecked()));
    }

    @Override
    public <T> Future<T> transaction(
            TransactionOptions options, Function<Transaction, Future<T>> function) {
        return transactions.run(
                new TransactionOptions(options), Objects.requireNonNull(function, "function"));
    }

    /** Like {@link #offsets}, but the range ends before the oldest open transaction. */
    Future<StableOffsets> stableOffsets(String topic) {
        return toOffsets.send(
                () ->
                        call(new TransactionCommand.Status(topic), VerbClient::json)
                                .map(StableOffsets::of),
                () -> offsets(topic).map(all -> new StableOffsets(all.start(), all.end(), false)));
    }

    /**
     * @param end the last stable offset
     * @param isHeldBack whether the partition has entries after it
     */
    record StableOffsets(long start, long end, boolean isHeldBack) {
        static StableOffsets of(JsonObject json) {
            PartitionStatus status = ReportJson.read(json, PartitionStatus.class);
            return new StableOffsets(
                    status.start(), status.stable(), status.stable() < status.end());
        }
    }

    @Override
    public Future<Void> setPartitions(String topic, int count) {
        // The lookup lets the next append use the new number, even if the leaders learn it later.
        return WalrusClient.super
                .setPartitions(topic, count)
                .compose(done -> counts.lookUp(topic).otherwiseEmpty().mapEmpty());
    }

    private Future<Place> append(Command.OnTopic command) {
        return append(command, appendNanos());
    }

    private Future<Place> append(Command.OnTopic command, long calledNanos) {
        return Measurements.append(
                metrics,
                command,
                appends == null
                        ? read(sendSince(command, calledNanos), command, VerbClient::place)
                        : produce(command, calledNanos));
    }

    private Future<Place> produce(Command.OnTopic append, long calledNanos) {
        return inProcess == null ? appends.append(append, calledNanos) : inProcess.produce(append);
    }

    /** Over TCP, an append's timeout includes the time that it takes to find its partition. */
    private long appendNanos() {
        return connections == null ? 0 : connections.appendClock().getAsLong();
    }

    private Future<Reply> sendSince(Command command, long calledNanos) {
        return connections == null
                ? transport.send(command)
                : connections.send(command, calledNanos);
    }

    @Override
    public Future<Optional<Buffer>> peek(String topic) {
        return call(new Command.Peek(topic), VerbClient::payload);
    }

    @Override
    public Future<List<Buffer>> getBatch(String topic, int entriesMax, int bytesMax) {
        return call(
                new Command.GetBatch(topic, entriesMax, bytesMax),
                reply -> {
                    if (reply instanceof Reply.Entries taken) {
                        return taken.entries();
                    }
                    return reply instanceof Reply.Empty ? List.of() : unexpected(reply);
                });
    }

    @Override
    public Future<EntryBatch> read(String topic, Place from, int bytesMax) {
        var payloads = new Command.Read(topic, from.segment(), from.offset(), bytesMax);
        Supplier<Future<EntryBatch>> older =
                () -> call(payloads, reply -> found(payloads, from, reply).batch());
        Function<Throwable, Future<EntryBatch>> olderIfConfused =
                failure ->
                        UnsupportedVerb.mayHaveConfusedTransport(failure)
                                ? older.get()
                                : Future.failedFuture(failure);
        return toPayloads.send(
                () -> readConsecutive(topic, from, bytesMax).recover(olderIfConfused), older);
    }

    Future<EntryBatch> readConsecutive(String topic, Place from, int bytesMax) {
        var read = new RecordCommand.Read(topic, from.segment(), from.offset(), bytesMax);
        try {
            return call(read, reply -> found(read, from, reply).batch());
        } catch (RuntimeException fromTransport) {
            return Future.failedFuture(fromTransport);
        }
    }

    @Override
    public Future<EntryBatch> readRecords(String topic, Place from, int bytesMax) {
        return readFrom(topic, from, bytesMax).map(FoundEntries::batch);
    }

    @Override
    public Future<KeyHistory<Entry>> readKey(String topic, Buffer key, long fromOffset) {
        var query = new KeyQuery(topic, key, fromOffset, false);
        return Contexts.onCaller(
                loadKey(query)
                        .map(loaded -> new KeyHistory<>(loaded.entries(), loaded.nextOffset())));
    }

    @Override
    public Future<KeyHistoryPage<Entry>> readKeyPage(String topic, Buffer key, long fromOffset) {
        var query = new KeyQuery(topic, key, fromOffset, true);
        return Contexts.onCaller(loadKey(query).map(query::pageOf));
    }

    Future<Void> decide(KeyQuery query, StateDecider<?> decider) {
        return decisions.run(
                List.of(query.topic(), query.key()),
                new Decision(this, keyReads, query, decider)::attempt);
    }

    Future<KeyLoad.Result> loadKey(KeyQuery query) {
        String topic = query.topic();
        // The router has the number of partitions that appends use. They do not wait for the read.
        PartitionRouter.Append<Integer> counted =
                known -> Future.succeededFuture(known == null ? 1 : known.count());
        Supplier<Future<KeyLoad.Result>> routed =
                () ->
                        router.send(topic, 0, false, counted)
                                .compose(count -> conditions.load(query, count))
                                .onFailure(failure -> counts.forgetIfDeleted(topic, failure));
        return routed.get()
                .recover(
                        failure ->
                                counts.learnFrom(topic, failure)
                                        ? routed.get()
                                        : Future.failedFuture(failure));
    }

    Future<FoundEntries> readFrom(String topic, Place from, int bytesMax) {
        return readWithBestVerb(topic, from, bytesMax, transport::send);
    }

    /** As {@link #waitFor} and then {@link #readFrom}, in one round trip if possible. */
    Future<FoundEntries> waitAndRead(String topic, Place from, int bytesMax, int timeoutMillis) {
        var wait = new Command.Wait(topic, from.segment(), from.offset(), timeoutMillis);
        // The ids are filled in by the reader's transport.
        return readWithBestVerb(
                topic,
                from,
                bytesMax,
                read ->
                        read instanceof Command.Read payloads
                                ? transport.sendApart(wait, payloads)
                                : transport.sendApart(
                                        Incarnation.ANY.pin(wait), Incarnation.ANY.pin(read)));
    }

    /** Reads as if some transactions were aborted. */
    Future<EntryBatch> readPast(PlacedRead read, Set<Long> skipped) {
        var from = new Place(read.segment(), read.offset());
        return call(
                new TransactionCommand.ReadPast(read, skipped),
                reply -> found(read, from, reply).batch());
    }

    private Future<FoundEntries> readWithBestVerb(
            String topic, Place from, int bytesMax, Function<Command.OnTopic, Future<Reply>> send) {
        Function<Command.OnTopic, Future<FoundEntries>> ask =
                read -> read(send.apply(read), read, reply -> found(read, from, reply));
        int segment = from.segment();
        long offset = from.offset();
        var placed = new PlacedRead(topic, segment, offset, bytesMax);
        return toConsecutive.send(
                () -> ask.apply(placed),
                () ->
                        toPayloads.send(
                                () ->
                                        ask.apply(
                                                new RecordCommand.Read(
                                                        topic, segment, offset, bytesMax)),
                                () ->
                                        ask.apply(
                                                new Command.Read(
                                                        topic, segment, offset, bytesMax))));
    }

    private static FoundEntries found(Command.OnTopic read, Place from, Reply reply) {
        if (!(reply instanceof Reply.Batch batch)) {
            return reply instanceof Reply.Empty
                    ? FoundEntries.of(List.of(), from)
                    : unexpected(reply);
        }
        try {
            return FoundEntries.decode(read, batch);
        } catch (IllegalArgumentException malformed) {
            throw new UnexpectedReply("the reply is malformed: " + malformed.getMessage());
        }
    }

    @Override
    public Future<Place> cursor(String topic, String name) {
        return call(new Command.Cursor(topic, name), VerbClient::place);
    }

    @Override
    public Future<Void> commit(String topic, String name, Place next) {
        return done(new Command.Commit(topic, name, next.segment(), next.offset()));
    }

    @Override
    public Future<Void> seek(String topic, String name, Place from, Place to) {
        return done(
                new Command.Seek(
                        topic, name, from.segment(), from.offset(), to.segment(), to.offset()));
    }

    @Override
    public Future<Map<String, Place>> cursors(String topic) {
        return call(
                new Command.Cursors(topic),
                reply -> {
                    var places = new TreeMap<String, Place>();
                    JsonObject json = json(reply);
                    for (String name : json.fieldNames()) {
                        places.put(name, ReportJson.read(json.getJsonObject(name), Place.class));
                    }
                    return places;
                });
    }

    @Override
    public Future<Boolean> waitFor(String topic, Place place, int timeoutMillis) {
        return apart(new Command.Wait(topic, place.segment(), place.offset(), timeoutMillis));
    }

    @Override
    public Future<Boolean> waitForShared(String topic, int timeoutMillis) {
        return apart(new Command.Wait(topic, 0, 0, timeoutMillis));
    }

    private Future<Boolean> apart(Command.Wait wait) {
        return read(
                transport.sendApart(wait),
                wait,
                reply -> {
                    if (reply instanceof Reply.Ok) {
                        return true;
                    }
                    return reply instanceof Reply.Empty ? false : unexpected(reply);
                });
    }

    @Override
    public Future<Place> placeAt(String topic, Instant time) {
        return call(new Command.PlaceAt(topic, millisOf(time)), VerbClient::place);
    }

    /** What lies before 1970, or behind what millis can count, is as good as the limit. */
    private static long millisOf(Instant time) {
        long seconds = time.getEpochSecond();
        return seconds < 0
                ? 0
                : seconds >= Long.MAX_VALUE / 1_000
                        ? Command.PlaceAt.STABLE_END
                        : time.toEpochMilli();
    }

    @Override
    public Future<Place> end(String topic) {
        return call(new Command.PlaceAt(topic, Command.PlaceAt.END), VerbClient::place);
    }

    @Override
    public Future<List<String>> topics() {
        return call(
                new Command.Topics(),
                reply ->
                        reply instanceof Reply.Json json
                                ? JsonText.parseArray(json.text()).stream()
                                        .map(String::valueOf)
                                        .toList()
                                : unexpected(reply));
    }

    @Override
    public Future<Void> delete(String topic) {
        return done(new Command.Delete(topic)).andThen(answer -> counts.forget(topic));
    }

    @Override
    public TopicWriter writer(String topic, TopicWriterOptions options) {
        return new TopicWriter(
                vertx, this, TopicName.check(topic), new TopicWriterOptions(options));
    }

    @Override
    public TopicReader reader(String topic, TopicReaderOptions options) {
        return new TopicReader(
                vertx,
                this,
                (name, id) -> new PinnedTransport(transport, incarnations, name, id),
                TopicName.check(topic),
                new TopicReaderOptions(options));
    }

    @Override
    public Future<TableView> table(String topic, TableViewOptions options) {
        return TableView.open(vertx, this, TopicName.check(topic), new TableViewOptions(options));
    }

    @Override
    public TopicTaker taker(String topic, TopicTakerOptions options) {
        return new TopicTaker(vertx, this, TopicName.check(topic), new TopicTakerOptions(options));
    }

    @Override
    public TopicGroup group(String topic, String name) {
        return new TopicGroup(
                vertx,
                this,
                new GroupRequests(
                        this,
                        incarnations,
                        counts,
                        TopicName.check(topic),
                        TopicName.checkCursor(name)));
    }

    @Override
    public Future<JsonObject> state(String topic) {
        return call(new Command.State(topic), VerbClient::json);
    }

    @Override
    public Future<JsonObject> metrics() {
        return call(new Command.Metrics(), VerbClient::json);
    }

    @Override
    public Future<Reply> send(Command command) {
        if (command.waitMillis() == 0 || command.verb().group() != Verb.Group.WORK) {
            return transport.send(command);
        }
        if (command instanceof GroupCommand.Take take) {
            return transport.sendApart(take);
        }
        return transport.sendApart(
                command instanceof PinnedCommand pinned
                        ? pinned
                        : Incarnation.ANY.pin((Command.OnTopic) command));
    }

    @Override
    public Future<Void> close() {
        return Contexts.closingOnCaller(
                RunningStreams.drain(stream -> identity.equals(stream.client()))
                        .compose(drained -> closeTransport()));
    }

    private Future<Void> closeTransport() {
        transactions.close();
        if (inProcess != null) {
            return inProcess.drain().eventually(router::close).eventually(transport::close);
        }
        return router.close()
                .compose(routed -> conditions.drain())
                .compose(
                        drained ->
                                appends == null
                                        ? transport.close()
                                        : appends.close().eventually(transport::close));
    }

    int frameBytesMax() {
        return frameBytesMax;
    }

    Object identity() {
        return identity;
    }

    /** Makes closing this client wait briefly for a request that it may have yet to send. */
    void awaitAtClose(String name, Future<?> answered) {
        StreamHook.awaitAtClose(eventLoop, identity, name, answered);
    }

    Tracing tracing() {
        return tracing;
    }

    ClientMetrics clientMetrics() {
        return metrics;
    }

    private Future<Void> done(Command command) {
        return call(command, VerbClient::ok);
    }

    private static Void ok(Reply reply) {
        return reply instanceof Reply.Ok ? null : unexpected(reply);
    }

    /**
     * Returns a supplier that sends a request each time it is called. A request that has failed may
     * wait at the node again, so its retries must not delay the client's other requests.
     */
    Supplier<Future<Reply>> attempts(Command command) {
        return attempts(command, false);
    }

    /**
     * Like {@link #attempts}, but avoids the connection of pending conditional appends. A node
     * never overlaps a connection's reads and appends, so writers that alternate them would share
     * no syncs.
     */
    private Supplier<Future<Reply>> keyReadAttempts(Command command) {
        return attempts(command, appends != null && appends.hasPendingKeyConditions());
    }

    private Supplier<Future<Reply>> attempts(Command command, boolean startsApart) {
        var isApart = new AtomicBoolean(startsApart);
        return () ->
                read(
                        isApart.getAndSet(true)
                                ? transport.resend(command)
                                : transport.send(command),
                        command,
                        Function.identity());
    }

    private <T> Future<T> call(Command command, Function<Reply, T> read) {
        return read(transport.send(command), command, read);
    }

    static <T> Future<T> read(Future<Reply> answer, Command command, Function<Reply, T> read) {
        return answer.map(
                reply -> {
                    try {
                        return read.apply(Replies.accepted(command, reply));
                    } catch (UnexpectedReply | DecodeException malformed) {
                        throw WalrusClientException.sent(
                                WalrusClientException.Kind.MALFORMED,
                                command,
                                malformed.getMessage(),
                                malformed);
                    }
                });
    }

    private static Place place(Reply reply) {
        return reply instanceof Reply.Place place
                ? new Place(place.segment(), place.offset())
                : unexpected(reply);
    }

    private static Optional<Buffer> payload(Reply reply) {
        return reply instanceof Reply.OkPayload taken
                ? Optional.of(taken.payload())
                : nothing(reply);
    }

    static JsonObject json(Reply reply) {
        return reply instanceof Reply.Json json
                ? JsonText.parseObject(json.text())
                : unexpected(reply);
    }

    private static <T> Optional<T> nothing(Reply reply) {
        return reply instanceof Reply.Empty ? Optional.empty() : unexpected(reply);
    }

    private static <T> T unexpected(Reply reply) {
        throw new UnexpectedReply(
                "the transport returned a reply that does not match the request: " + reply);
    }

    private static final class UnexpectedReply extends RuntimeException {
        private static final long serialVersionUID = 1;

        UnexpectedReply(String message) {
            super(message);
        }
    }
}
