package io.walrus.client;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * A group of workers that share the entries of a topic. Each entry goes to one worker at a time,
 * and is redelivered until a worker acknowledges it or it becomes a dead letter.
 *
 * <p>A worker holds an entry for a limited time. If the hold expires, the entry is redelivered, so
 * it may be processed more than once. Handlers must be idempotent.
 *
 * <p>Every method may be called from any thread. Futures complete and fail like those of {@link
 * WalrusClient}.
 *
 * <p>This object refers to whichever group currently has the name, but an entry belongs to the
 * group that delivered it. After that group or its topic has been deleted, acknowledging, giving
 * back or extending the entry fails with {@code NO_GROUP} or {@code NO_TOPIC}, and does not affect
 * a new group with the same name.
 */
public final class TopicGroup {

    private final Vertx vertx;
    private final WalrusClient client;
    private final Incarnations incarnations;
    private final String topic;
    private final String name;
    private final AckBatches acks;

    /** The entries that running streams keep alive for their handlers. */
    private final Set<HeldEntries> streams = ConcurrentHashMap.newKeySet();

    TopicGroup(
            Vertx vertx,
            WalrusClient client,
            Incarnations incarnations,
            String topic,
            String name) {
        this.vertx = vertx;
        this.client = client;
        this.incarnations = incarnations;
        this.topic = topic;
        this.name = name;
        this.acks = new AckBatches(this::sendAcknowledgements);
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
            return client.end(topic).compose(end -> create(given.setStart(end)));
        }
        if (given.isComplete()) {
            return done(asGiven);
        }
        return client.send(stateCommand())
                .compose(
                        reply ->
                                done(
                                        hasNoSettingsToKeep(reply)
                                                ? asGiven
                                                : settingsCommand(
                                                        given.completedFrom(
                                                                json(
                                                                        accepted(
                                                                                stateCommand(),
                                                                                reply))))));
    }

    /** A node of an earlier release hides a group from a token that may only administer it. */
    private static boolean hasNoSettingsToKeep(Reply state) {
        return state instanceof Reply.Err err
                && (isDeleted(err.code()) || err.code() == ErrorCode.FORBIDDEN);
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
                        letters.isEmpty() ? topic + "." + name + ".dead" : letters);
        return options.isOrderedByKey() ? new GroupCommand.SetByKey(settings) : settings;
    }

    /**
     * Takes entries from the group. These may be new entries, entries that were given back, or
     * entries whose hold has expired.
     *
     * @param options how many entries to take, how long to hold them, and how long to wait for them
     * @return a future with the entries, or with an empty list if none became available during the
     *     wait
     */
    public Future<List<TakenEntry>> take(TakeOptions options) {
        GroupCommand.Take take = takeCommand(options);
        return incarnations
                .of(stateCommand())
                .map(
                        ids ->
                                take(ids, take)
                                        .recover(
                                                failure ->
                                                        isDeleted(failure)
                                                                ? lookUpAndTake(take)
                                                                : Future.failedFuture(failure)))
                .orElseGet(() -> lookUpAndTake(take));
    }

    private Future<List<TakenEntry>> lookUpAndTake(GroupCommand.Take take) {
        GroupCommand.State question = stateCommand();
        return client.send(question)
                .compose(
                        reply -> {
                            Incarnation ids = Incarnation.answerTo(question, reply);
                            incarnations.remember(question, ids);
                            return take(ids, take);
                        });
    }

    private Future<List<TakenEntry>> take(Incarnation ids, GroupCommand.Take take) {
        return ask(
                ids,
                take,
                reply ->
                        reply instanceof Reply.Entries some
                                ? some.entries().stream()
                                        .map(one -> TakenEntry.of(one, ids))
                                        .toList()
                                : List.of());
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
        byIncarnation(entries).forEach((ids, some) -> parts.add(acks.add(ids, receipts(some))));
        return Contexts.onCaller(parts.size() == 1 ? parts.get(0) : Future.join(parts).mapEmpty());
    }

    /** Later acknowledgements wait for this reply, so it must not go to a blocked worker thread. */
    private Future<Void> sendAcknowledgements(Incarnation ids, List<Receipt> receipts) {
        var command = new GroupCommand.Acknowledge(topic, name, receipts);
        Context caller = Vertx.currentContext();
        Supplier<Future<Void>> send = () -> ask(ids, command, reply -> null);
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
                some ->
                        new GroupCommand.GiveBack(
                                topic,
                                name,
                                delayMillis,
                                some.stream().map(one -> one.receipt().because(why)).toList()));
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
                entries, some -> new GroupCommand.Extend(topic, name, holdMillis, receipts(some)));
    }

    void track(HeldEntries held) {
        streams.add(held);
    }

    void untrack(HeldEntries held) {
        streams.remove(held);
    }

    private Future<List<TakenEntry>> askForLateOnes(
            List<TakenEntry> entries, Function<List<TakenEntry>, GroupCommand> request) {
        var parts = new ArrayList<Future<List<TakenEntry>>>();
        byIncarnation(entries)
                .forEach(
                        (ids, some) ->
                                parts.add(
                                        ask(
                                                ids,
                                                request.apply(some),
                                                reply -> lateOnes(some, reply))));
        return parts.size() == 1
                ? parts.get(0)
                : Future.join(parts)
                        .map(
                                all ->
                                        parts.stream()
                                                .flatMap(part -> part.result().stream())
                                                .toList());
    }

    private static Map<Incarnation, List<TakenEntry>> byIncarnation(List<TakenEntry> entries) {
        if (entries.size() == 1) {
            return Map.of(entries.get(0).incarnation(), entries);
        }
        return entries.stream()
                .collect(
                        Collectors.groupingBy(
                                TakenEntry::incarnation, LinkedHashMap::new, Collectors.toList()));
    }

    private static List<Receipt> receipts(List<TakenEntry> entries) {
        return entries.stream().map(TakenEntry::receipt).toList();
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
     *
     * @return the worker, which runs until it is closed, and waits for this group if it does not
     *     exist yet
     */
    public GroupWorker work(GroupWorkerOptions options, Function<TakenEntry, Future<?>> handler) {
        var worker = new GroupWorker(vertx, this, new GroupWorkerOptions(options), handler);
        worker.start();
        return worker;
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
     * Returns the state of the group, including the number of entries that are {@code waiting},
     * {@code taken} and {@code overdue}.
     */
    public Future<JsonObject> state() {
        return ask(stateCommand(), TopicGroup::json);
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

    /** Deletes the group and its state. The topic and the dead letters remain. */
    public Future<Void> delete() {
        return done(new GroupCommand.Delete(topic, name));
    }

    private static JsonObject json(Reply reply) {
        return new JsonObject(((Reply.Json) reply).text());
    }

    private Future<Void> done(Command command) {
        return ask(command, reply -> null);
    }

    private <T> Future<T> ask(Command command, Function<Reply, T> read) {
        return client.send(command).map(reply -> read.apply(accepted(command, reply)));
    }

    private <T> Future<T> ask(Incarnation ids, GroupCommand command, Function<Reply, T> read) {
        return incarnations
                .send(ids, () -> client.send(ids.pin(command)), () -> client.send(command))
                .map(
                        reply -> {
                            if (reply instanceof Reply.Err err && isDeleted(err.code())) {
                                incarnations.forget(stateCommand(), ids);
                            }
                            return read.apply(accepted(command, reply));
                        });
    }

    private static Reply accepted(Command command, Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw WalrusClientException.refused(command, err);
        }
        return reply;
    }

    private static boolean isDeleted(Throwable failure) {
        return failure instanceof WalrusClientException refused
                && refused.errorCode().filter(TopicGroup::isDeleted).isPresent();
    }

    private static boolean isDeleted(ErrorCode code) {
        return code == ErrorCode.NO_GROUP || code == ErrorCode.NO_TOPIC;
    }

    @Override
    public String toString() {
        return "group " + name + " of " + topic;
    }
}
