package io.walrus.client;

import static io.walrus.client.Replies.accepted;
import static io.walrus.client.VerbClient.json;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.client.GroupRequests.Origin;
import io.walrus.client.common.Contexts;
import io.walrus.internal.wire.ShareRejection;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.report.GroupReport;
import io.walrus.report.ReportJson;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Flow;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A group of workers that share the entries of a topic. Each entry goes to one worker at a time,
 * and is redelivered until a worker acknowledges it or it becomes a dead letter.
 *
 * <p>A worker holds an entry for a limited time. If the hold expires, the entry is redelivered, so
 * it may be processed more than once. Handlers must be idempotent.
 *
 * <p>On the plain name of a topic, the group covers all partitions, including those that are added
 * later.
 *
 * <p>Every method may be called from any thread. Futures complete and fail like those of {@link
 * WalrusClient}.
 *
 * <p>This object refers to whichever group currently has the name, but an entry belongs to the
 * group that delivered it. After that group or its topic has been deleted, acknowledging, giving
 * back or extending the entry fails with {@code NO_GROUP} or {@code NO_TOPIC}, and does not affect
 * a new group with the same name.
 *
 * <p>Workers may keep running while the group is moved:
 *
 * <ul>
 *   <li>Entries before the new position count as done, even if they were in flight, delayed or
 *       waiting for a retry. Their dead letters can still be redriven.
 *   <li>All later entries are delivered as if they were new, including those that were dead
 *       letters.
 *   <li>A worker that took an entry before the move can still acknowledge its next delivery.
 * </ul>
 *
 * <p>A group discovers delayed records while it looks for entries for its workers. From then on, it
 * reports them as {@code delayed}, which is a part of {@code waiting}. Each takes memory on the
 * coordinator, and counts towards its partition's limits on unfinished entries. At such a limit,
 * the group looks at no new entries until workers have finished some earlier ones; nothing is lost
 * or delivered early. If you schedule millions of records, give them a topic of their own.
 *
 * <p>A not-before time can be any distance in the future, and waiting for it does not count as a
 * delivery.
 */
public final class TopicGroup {

    /** With the longest reasons, this many receipts still fit the default limit of a frame. */
    private static final int RECEIPTS_MAX = 1_000;

    /**
     * A node without EXCUSE keeps no count of excuses, so the number of deliveries has to limit
     * them. This covers the default delivery limit.
     */
    private static final int EXCUSED_DELIVERIES_MAX = 10;

    private final Vertx vertx;
    private final VerbClient client;
    private final GroupRequests requests;
    private final String topic;
    private final String name;
    private final Map<Integer, AckBatches> acksByPartition = new ConcurrentHashMap<>();

    /** The entries that running streams keep alive for their handlers. */
    private final Set<HeldEntries> streams = ConcurrentHashMap.newKeySet();

    TopicGroup(Vertx vertx, VerbClient client, GroupRequests requests) {
        this.vertx = vertx;
        this.client = client;
        this.requests = requests;
        this.topic = requests.topic();
        this.name = requests.name();
    }

    /**
     * Creates the group, or changes the settings of an existing one. An existing group keeps its
     * position, its order and every setting that the options do not set.
     *
     * <p>The settings to keep are read first, so a change that another client makes at the same
     * moment may be overwritten.
     */
    public Future<Void> create(TopicGroupOptions options) {
        var given = new TopicGroupOptions(options);
        // Checks the options here, where the caller gets the exception.
        GroupCommand asGiven = settingsCommand(given);
        if (given.isStartingAtEnd()) {
            return createAtEnd(given);
        }
        if (given.getStartOffset().isPresent()) {
            return createAtOffset(given);
        }
        if (given.isComplete()) {
            return done(asGiven);
        }
        return client.send(stateCommand())
                .compose(
                        reply -> {
                            if (hasNoSettingsToKeep(reply)) {
                                return done(asGiven);
                            }
                            var current = json(accepted(stateCommand(), reply));
                            return done(settingsCommand(given.completedFrom(current)));
                        });
    }

    /** Retention may have removed the offset since the group was created, which must not matter. */
    private Future<Void> createAtOffset(TopicGroupOptions options) {
        return client.locate(topic, options.getStartOffset().orElseThrow())
                .recover(this::anyStartIfExists)
                .compose(start -> create(new TopicGroupOptions(options).setStart(start)));
    }

    /** An existing group ignores its start. */
    private Future<Place> anyStartIfExists(Throwable notLocated) {
        Future<Place> failed = Future.failedFuture(notLocated);
        return WalrusClientException.hasCode(notLocated, ErrorCode.GONE)
                ? state().map(Place.FIRST).recover(missing -> failed)
                : failed;
    }

    private Future<Void> createAtEnd(TopicGroupOptions options) {
        return client.stableEnd(topic)
                .compose(
                        end -> create(new TopicGroupOptions(options).setStart(end)),
                        failure ->
                                PartitionCounts.isPartitioned(failure)
                                        ? createAtEachEnd(options)
                                        : Future.failedFuture(failure));
    }

    /** Partition 0 comes first, because partitions that are added later inherit its groups. */
    private Future<Void> createAtEachEnd(TopicGroupOptions options) {
        return client.partitions(topic)
                .compose(
                        count -> {
                            Future<Void> created = Future.succeededFuture();
                            for (int index = 0; index < count; index++) {
                                TopicGroup one =
                                        client.group(new Partition(topic, index).name(), name);
                                created = created.compose(done -> one.create(options));
                            }
                            return created;
                        })
                // Covers any partition that was added before partition 0 had the group.
                .compose(done -> create(new TopicGroupOptions(options).setStart(Place.FIRST)));
    }

    /** A node of an earlier release hides a group from a token that may only administer it. */
    private static boolean hasNoSettingsToKeep(Reply state) {
        return state instanceof Reply.Err err
                && (GroupRequests.isDeleted(err.code()) || err.code() == ErrorCode.FORBIDDEN);
    }

    private GroupCommand settingsCommand(TopicGroupOptions options) {
        String letters = options.getDeadLetters();
        var settings =
                new GroupCommand.Set(
                        topic,
                        name,
                        options.getStart().segment(),
                        options.getStart().offset(),
                        options.getDeliveriesMax(),
                        letters.isEmpty()
                                ? Partition.of(topic).topic() + "." + name + ".dead"
                                : letters);
        return options.isOrderedByKey() ? new GroupCommand.SetByKey(settings) : settings;
    }

    /**
     * Takes entries from the group. These may be new entries, entries that were given back, or
     * entries whose hold has expired. Each call returns entries of one partition, and the
     * partitions take turns.
     *
     * @param options how many entries to take, how long to hold them, and how long to wait for them
     * @return a future with the entries, or with an empty list if none became available during the
     *     wait
     */
    public Future<List<TakenEntry>> take(TakeOptions options) {
        return requests.take(takeCommand(options));
    }

    /** Like {@link #take}, but the entries may belong to several partitions. */
    Future<List<TakenEntry>> takeFromSeveral(TakeOptions options) {
        return requests.takeFromSeveral(takeCommand(options));
    }

    private GroupCommand.Take takeCommand(TakeOptions options) {
        return new GroupCommand.Take(
                topic,
                name,
                options.getEntriesMax(),
                options.getBytesMax(),
                options.getHoldMillis(),
                options.getWaitMillis());
    }

    /**
     * Marks an entry as done. It is never redelivered, even if its hold has expired or it has
     * become a dead letter.
     *
     * @return a future that fails with {@code NOT_HELD} if the group has lost the record of a
     *     delivery; the entry is then redelivered
     */
    public Future<Void> acknowledge(TakenEntry entry) {
        return acknowledge(List.of(entry));
    }

    /**
     * Marks any number of entries as done, like {@link #acknowledge(TakenEntry)}. Calls that are
     * made in quick succession are combined into one request.
     */
    public Future<Void> acknowledge(List<TakenEntry> entries) {
        var parts = new ArrayList<Future<Void>>();
        byOrigin(entries)
                .forEach(
                        (origin, some) ->
                                parts.add(
                                        acksOf(origin.partition())
                                                .add(origin.ids(), receipts(some))));
        return Contexts.onCaller(parts.size() == 1 ? parts.get(0) : Future.join(parts).mapEmpty());
    }

    Future<Void> acknowledgeIn(TransactionalProducer producer, List<TakenEntry> entries) {
        var parts = new ArrayList<Future<Reply>>();
        inParts(
                entries,
                Command.BATCH_ENTRIES_MAX,
                (origin, some) -> parts.add(acknowledgeIn(producer, origin, some)));
        return Future.join(parts).mapEmpty();
    }

    private Future<Reply> acknowledgeIn(
            TransactionalProducer producer, Origin origin, List<TakenEntry> entries) {
        return requests.ask(
                origin,
                at ->
                        new GroupCommand.AcknowledgeInTransaction(
                                at, name, producer, receipts(entries)));
    }

    private AckBatches acksOf(int partition) {
        return acksByPartition.computeIfAbsent(
                partition,
                index ->
                        new AckBatches(
                                (ids, receipts) ->
                                        sendAcknowledgements(new Origin(index, ids), receipts),
                                this::awaitAtClose));
    }

    private void awaitAtClose(Future<?> answered) {
        client.awaitAtClose("group " + name + " of " + topic, answered);
    }

    /** Later acknowledgements wait for this reply, so it must not go to a blocked worker thread. */
    private Future<Void> sendAcknowledgements(Origin origin, List<Receipt> receipts) {
        Context caller = Vertx.currentContext();
        Supplier<Future<Void>> send =
                () ->
                        requests.ask(origin, at -> new GroupCommand.Acknowledge(at, name, receipts))
                                .mapEmpty();
        return caller == null ? send.get() : Contexts.callFrom(Contexts.eventLoopOf(caller), send);
    }

    /**
     * Releases entries for redelivery after a delay.
     *
     * @param delayMillis the delay in milliseconds, from 0 to 12 hours
     * @param why the reason, which is recorded if the entry becomes a dead letter; may be empty.
     *     With {@link GroupCommand.GiveBack#UNHANDLED}, this delivery does not count towards the
     *     delivery limit.
     * @return a future with the entries that were no longer held
     */
    public Future<List<TakenEntry>> giveBack(
            List<TakenEntry> entries, int delayMillis, String why) {
        return askForLateOnes(
                entries,
                (at, some) ->
                        new GroupCommand.GiveBack(at, name, delayMillis, receipts(some, why)));
    }

    /**
     * Turns entries into dead letters at once, even if the group has no delivery limit. Repeating
     * the call is harmless.
     *
     * <p>A node of 0.5.0 or 0.6.0 records the reason as a share consumer's rejection. An earlier
     * one treats the call as a failed delivery.
     *
     * @param why the reason, of which the letters record the first 200 characters
     * @return a future that completes when the letters are stored, with the entries that were left
     *     alone because they have been redelivered, or acknowledged in an open transaction
     */
    public Future<List<TakenEntry>> deadLetter(List<TakenEntry> entries, String why) {
        Objects.requireNonNull(why, "why");
        int delayMillis = new GroupWorkerOptions().getDelayMillis();
        return askForLateOnes(
                        entries,
                        (at, some) -> new GroupCommand.Reject(at, name, receipts(some, why)))
                .recover(
                        ifUnsupported(() -> giveBack(entries, delayMillis, ShareRejection.REASON)));
    }

    /** Gives back entries whose handlers a shutdown has interrupted. */
    Future<List<TakenEntry>> excuse(List<TakenEntry> entries, int delayMillis, String why) {
        BiFunction<String, List<TakenEntry>, GroupCommand> older =
                (at, some) ->
                        new GroupCommand.GiveBack(
                                at,
                                name,
                                delayMillis,
                                some.stream().map(one -> excuseForOlderNode(one, why)).toList());
        return askForLateOnes(
                        entries,
                        (at, some) ->
                                new GroupCommand.Excuse(at, name, delayMillis, receipts(some, why)))
                .recover(ifUnsupported(() -> askForLateOnes(entries, older)));
    }

    private static Receipt excuseForOlderNode(TakenEntry entry, String why) {
        boolean isExcused = entry.deliveries() <= EXCUSED_DELIVERIES_MAX;
        return entry.receipt().because(isExcused ? GroupCommand.GiveBack.UNHANDLED : why);
    }

    private static <T> Function<Throwable, Future<T>> ifUnsupported(Supplier<Future<T>> older) {
        return failure ->
                UnsupportedVerb.isCauseOf(failure)
                                || UnsupportedVerb.mayHaveConfusedTransport(failure)
                        ? older.get()
                        : Future.failedFuture(failure);
    }

    /**
     * Settles an entry whose handler has failed.
     *
     * @param isClosing whether closing had begun, so that the entry may not be at fault
     */
    Future<?> fail(TakenEntry entry, Throwable failure, int delayMillis, boolean isClosing) {
        List<TakenEntry> one = List.of(entry);
        String why = failure.toString();
        return DeadLetterException.reasonIn(failure)
                .map(reason -> deadLetter(one, reason))
                .orElseGet(
                        () ->
                                isClosing
                                        ? excuse(one, delayMillis, why)
                                        : giveBack(one, delayMillis, why));
    }

    /**
     * Extends the hold on entries, so that it expires {@code holdMillis} milliseconds from now. A
     * {@link GroupStream} that delivered these entries stops extending them automatically.
     *
     * @return a future with the entries that were no longer held
     */
    public Future<List<TakenEntry>> extend(List<TakenEntry> entries, int holdMillis) {
        streams.forEach(held -> entries.forEach(held::remove));
        return extendHolds(entries, holdMillis);
    }

    Future<List<TakenEntry>> extendHolds(List<TakenEntry> entries, int holdMillis) {
        return askForLateOnes(
                entries,
                (at, some) -> new GroupCommand.Extend(at, name, holdMillis, receipts(some)));
    }

    /** Returns what identifies the client in a {@link StreamHook}. */
    Object client() {
        return client.identity();
    }

    ClientMetrics metrics() {
        return client.clientMetrics();
    }

    void recordOutcome(ClientMetrics.Outcome outcome, long nanos) {
        metrics().entryHandled(topic, name, outcome, nanos);
    }

    /** Starts the span for handling an entry, or returns null if the entry is not traced. */
    @Nullable Span startSpan(Context consumer, TakenEntry entry) {
        return client.tracing().receive(consumer, topic, name, entry);
    }

    void track(HeldEntries held) {
        streams.add(held);
    }

    void untrack(HeldEntries held) {
        streams.remove(held);
    }

    private Future<List<TakenEntry>> askForLateOnes(
            List<TakenEntry> entries, BiFunction<String, List<TakenEntry>, GroupCommand> request) {
        var parts = new ArrayList<Future<List<TakenEntry>>>();
        inParts(
                entries,
                RECEIPTS_MAX,
                (origin, some) ->
                        parts.add(
                                requests.ask(origin, at -> request.apply(at, some))
                                        .map(reply -> lateOnes(some, reply))));
        return parts.size() == 1
                ? parts.get(0)
                : Future.join(parts)
                        .map(
                                all ->
                                        parts.stream()
                                                .flatMap(part -> part.result().stream())
                                                .toList());
    }

    private static void inParts(
            List<TakenEntry> entries, int sizeMax, BiConsumer<Origin, List<TakenEntry>> send) {
        byOrigin(entries)
                .forEach(
                        (origin, all) -> {
                            for (int from = 0; from < all.size(); from += sizeMax) {
                                send.accept(
                                        origin,
                                        all.subList(from, Math.min(all.size(), from + sizeMax)));
                            }
                        });
    }

    static Map<Origin, List<TakenEntry>> byOrigin(List<TakenEntry> entries) {
        if (entries.size() == 1) {
            return Map.of(Origin.of(entries.get(0)), entries);
        }
        return entries.stream()
                .collect(
                        Collectors.groupingBy(Origin::of, LinkedHashMap::new, Collectors.toList()));
    }

    private static List<Receipt> receipts(List<TakenEntry> entries) {
        return entries.stream().map(TakenEntry::receipt).toList();
    }

    private static List<Receipt> receipts(List<TakenEntry> entries, String why) {
        return entries.stream().map(entry -> entry.receipt().because(why)).toList();
    }

    private static List<TakenEntry> lateOnes(List<TakenEntry> entries, Reply reply) {
        if (!(reply instanceof Reply.Entries some)) {
            return List.of();
        }
        Set<Place> late = new HashSet<>();
        for (Buffer one : some.entries()) {
            Receipt receipt = Receipt.of(one);
            late.add(new Place(receipt.segment(), receipt.offset()));
        }
        return entries.stream().filter(entry -> late.contains(entry.place())).toList();
    }

    /**
     * Runs a handler for each entry of a group. The handler may have several entries in flight. An
     * entry is acknowledged when the handler's future succeeds, and redelivered when it fails.
     * Failing with a {@link DeadLetterException} makes it a dead letter instead.
     *
     * @return the worker, which runs until it is closed, and waits for this group if it does not
     *     exist yet
     */
    public GroupWorker work(GroupWorkerOptions options, Function<TakenEntry, Future<?>> handler) {
        var worker = new GroupWorker(vertx, this, new GroupWorkerOptions(options), handler, true);
        worker.start();
        return worker;
    }

    /**
     * Like {@link #work}, but runs the handler in a transaction that also acknowledges the entry.
     * The handler may run several times for an entry, but only one of those transactions commits.
     * Effects outside the transaction, such as sending an email, can still be repeated.
     */
    public GroupWorker workAtomically(
            GroupWorkerOptions options, BiFunction<TakenEntry, Transaction, Future<?>> handler) {
        return workAtomically(options, new TransactionOptions(), handler);
    }

    /**
     * Like {@link #workAtomically(GroupWorkerOptions, BiFunction)}, with another timeout.
     *
     * @throws IllegalArgumentException if a transactional id is set
     */
    public GroupWorker workAtomically(
            GroupWorkerOptions options,
            TransactionOptions transactions,
            BiFunction<TakenEntry, Transaction, Future<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        var own = new TransactionOptions(transactions);
        if (!own.getTransactionalId().isEmpty()) {
            throw new IllegalArgumentException(
                    "workers must have no transactional id, because they would fence each other; got "
                            + own.getTransactionalId());
        }
        var worker =
                new GroupWorker(
                        vertx,
                        this,
                        new GroupWorkerOptions(options),
                        entry -> handleAtomically(entry, own, handler),
                        false);
        worker.start();
        return worker;
    }

    private Future<Void> handleAtomically(
            TakenEntry entry,
            TransactionOptions options,
            BiFunction<TakenEntry, Transaction, Future<?>> handler) {
        var hasStarted = new AtomicBoolean();
        return client.transaction(
                        options,
                        transaction -> {
                            hasStarted.set(true);
                            return GroupWorker.checked(handler.apply(entry, transaction))
                                    .compose(handled -> transaction.acknowledge(this, entry));
                        })
                .recover(
                        failure ->
                                Future.failedFuture(
                                        hasStarted.get()
                                                ? failure
                                                : new GroupWorker.NotStarted(failure)));
    }

    /**
     * Creates a read stream that takes entries from the group on demand. The application must
     * acknowledge or give back each entry that it receives.
     */
    public GroupStream stream(TakeOptions options) {
        // Checks the options here, where the caller gets the exception.
        takeCommand(options);
        return new GroupStream(vertx, this, new TakeOptions(options));
    }

    /**
     * Returns a Reactive Streams publisher that takes entries on demand. Each subscriber gets its
     * own {@link #stream}, which holds up to 2,000 entries until they are confirmed or rejected.
     *
     * <p>When a subscriber cancels, an unconfirmed entry may be the cause. The hold of the oldest
     * one among those with the most deliveries is left to expire. The others are given back, and
     * their deliveries do not count. Closing the client gives back all of them.
     */
    public Flow.Publisher<Delivery<TakenEntry>> publisher(TakeOptions options) {
        return StreamPublisher.ofDeliveries(feeds(options), entry -> entry);
    }

    Supplier<StreamPublisher.Feed<TakenEntry>> feeds(TakeOptions options) {
        var own = new TakeOptions(options);
        // Checks the options here, where the caller gets the exception.
        takeCommand(own);
        return () -> stream(own).feed();
    }

    /**
     * Returns the state of the group, including the number of entries that are {@code waiting},
     * {@code taken} and {@code overdue}.
     */
    public Future<JsonObject> state() {
        return ask(stateCommand(), VerbClient::json);
    }

    /** Returns the same as {@link #state}, as a record. */
    public Future<GroupReport> report() {
        return state().map(json -> ReportJson.read(json, GroupReport.class));
    }

    private GroupCommand.State stateCommand() {
        return new GroupCommand.State(topic, name);
    }

    /**
     * Redelivers all dead letters of the group.
     *
     * @return a future with the number of dead letters that were redriven
     */
    public Future<Long> redrive() {
        return redrive(0);
    }

    private Future<Long> redrive(long before) {
        return ask(new GroupCommand.Redrive(topic, name), reply -> json(reply).getLong("returned"))
                .compose(
                        returned ->
                                returned == 0
                                        ? Future.succeededFuture(before)
                                        : redrive(before + returned));
    }

    /**
     * Moves the group to a place, to replay or skip entries. A place belongs to one partition, so
     * this fails for the plain name of a topic that has several.
     */
    public Future<Void> moveTo(Place place) {
        return done(new GroupCommand.Move(topic, name, place.segment(), place.offset()));
    }

    /**
     * Moves the group to a topic offset, like {@link #moveTo(Place)}. Fails like {@link
     * WalrusClient#locate}.
     */
    public Future<Void> moveTo(long topicOffset) {
        return client.locate(topic, topicOffset).compose(this::moveTo);
    }

    /** Deletes the group and its state. The topic and the dead letters remain. */
    public Future<Void> delete() {
        return done(new GroupCommand.Delete(topic, name));
    }

    private Future<Void> done(Command command) {
        return ask(command, reply -> null);
    }

    private <T> Future<T> ask(Command command, Function<Reply, T> read) {
        return client.send(command).map(reply -> read.apply(accepted(command, reply)));
    }

    @Override
    public String toString() {
        return "group " + name + " of " + topic;
    }
}
