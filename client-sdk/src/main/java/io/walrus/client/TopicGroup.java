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
 * Workers that share the entries of a topic: each entry goes to one of them, and comes again until
 * one has acknowledged it.
 *
 * <p>A worker has an entry for a time. What it does not finish by then goes to another one, so an
 * entry can be done twice, and is never forgotten. Any thread may call; futures complete and fail
 * as those of {@link WalrusClient} do.
 *
 * <p>This object stands for whichever group has the name. An entry belongs to the group that
 * delivered it: after that group or its topic was deleted, acknowledging, giving back or extending
 * the entry fails with {@code NO_GROUP} or {@code NO_TOPIC} and changes nothing in a successor.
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
     * Takes entries: those that were given back or whose worker's time is up, and new ones.
     *
     * @param options how many, for how long, and how long to wait if there are none
     * @return none if there were none in that time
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
     * The entry is done and is never redelivered, even if it has timed out or become a dead letter.
     */
    public Future<Void> acknowledge(TakenEntry entry) {
        return acknowledge(List.of(entry));
    }

    /** Likewise for any number. Calls that come close together share a request. */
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
     * Gives entries back; they come again after a time.
     *
     * @param delayMillis 0: at once
     * @param why for the dead letter, if this was the last delivery; may be empty. With {@link
     *     GroupCommand.GiveBack#UNHANDLED} this delivery does not count towards the limit
     * @return those that the worker did not have any more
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
     * Extends the hold on entries to the given time from now. A {@link GroupStream} stops extending
     * these entries itself.
     *
     * @return the entries that were no longer held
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
     * Starts a worker that passes entries to a handler, several at a time. An entry is acknowledged
     * when the handler's future succeeds, and redelivered when it fails. The worker runs until it
     * is closed, and waits for this group if it does not exist yet.
     */
    public GroupWorker work(GroupWorkerOptions options, Function<TakenEntry, Future<?>> handler) {
        var worker = new GroupWorker(vertx, this, new GroupWorkerOptions(options), handler);
        worker.start();
        return worker;
    }

    /**
     * A stream of taken entries, no more than there is demand for. Whoever gets one acknowledges it
     * or gives it back.
     */
    public GroupStream stream(TakeOptions options) {
        // Checks the options here, where the caller gets the exception.
        takeCommand(options);
        return new GroupStream(vertx, this, new TakeOptions(options));
    }

    /** How the group stands: {@code waiting}, {@code taken}, {@code overdue} and more. */
    public Future<JsonObject> state() {
        return ask(stateCommand(), TopicGroup::json);
    }

    private GroupCommand.State stateCommand() {
        return new GroupCommand.State(topic, name);
    }

    /** Delivers all dead letters of the group again; completes with how many these were. */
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

    /** Removes the group with all that it knows; the topic and the dead letters stay. */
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
