package io.walrus.client;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonObject;
import io.walrus.protocol.Command;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Workers that share the entries of a topic: each entry goes to one of them, and comes again until
 * one has acknowledged it.
 *
 * <p>A worker has an entry for a time. What it does not finish by then goes to another one, so an
 * entry can be done twice, and is never forgotten. Any thread may call; futures complete and fail
 * as those of {@link WalrusClient} do.
 */
public final class TopicGroup {

    private final Vertx vertx;
    private final WalrusClient client;
    private final String topic;
    private final String name;
    private final AckBatches acks;

    TopicGroup(Vertx vertx, WalrusClient client, String topic, String name) {
        this.vertx = vertx;
        this.client = client;
        this.topic = topic;
        this.name = name;
        this.acks =
                new AckBatches(
                        receipts -> done(new GroupCommand.Acknowledge(topic, name, receipts)));
    }

    /** Creates the group, or changes the settings of one that exists, which goes on where it is. */
    public Future<Void> create(TopicGroupOptions options) {
        String letters = options.getDeadLetters();
        var settings =
                new GroupCommand.Set(
                        topic,
                        name,
                        options.getStart().segment(),
                        options.getStart().offset(),
                        options.getDeliveriesMax(),
                        letters.isEmpty() ? topic + "." + name + ".dead" : letters);
        return done(options.isOrderedByKey() ? new GroupCommand.SetByKey(settings) : settings);
    }

    /**
     * Takes entries: those that were given back or whose worker's time is up, and new ones.
     *
     * @param options how many, for how long, and how long to wait if there are none
     * @return none if there were none in that time
     */
    public Future<List<TakenEntry>> take(TakeOptions options) {
        return ask(
                takeCommand(options),
                reply ->
                        reply instanceof Reply.Entries some
                                ? some.entries().stream().map(TakenEntry::of).toList()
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

    /** The entry is done and never comes again, also if its time was up meanwhile. */
    public Future<Void> acknowledge(TakenEntry entry) {
        return acknowledge(List.of(entry));
    }

    /** Likewise for any number. Calls that come close together share a request. */
    public Future<Void> acknowledge(List<TakenEntry> entries) {
        return acks.add(entries.stream().map(TakenEntry::receipt).toList());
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
        return entries.isEmpty()
                ? Future.succeededFuture(List.of())
                : ask(
                        new GroupCommand.GiveBack(
                                topic,
                                name,
                                delayMillis,
                                entries.stream().map(one -> one.receipt().because(why)).toList()),
                        reply -> lateOnes(entries, reply));
    }

    /**
     * Keeps entries for so long from now on.
     *
     * @return those that the worker did not have any more
     */
    public Future<List<TakenEntry>> extend(List<TakenEntry> entries, int holdMillis) {
        return entries.isEmpty()
                ? Future.succeededFuture(List.of())
                : ask(
                        new GroupCommand.Extend(
                                topic,
                                name,
                                holdMillis,
                                entries.stream().map(TakenEntry::receipt).toList()),
                        reply -> lateOnes(entries, reply));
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
     * Has each entry done by a handler, many at a time: success acknowledges, failure gives back.
     * It begins at once; {@link GroupWorker#close} ends it.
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
        return ask(new GroupCommand.State(topic, name), TopicGroup::json);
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
        return client.send(command)
                .map(
                        reply -> {
                            if (reply instanceof Reply.Err err) {
                                throw WalrusClientException.refused(command, err);
                            }
                            return read.apply(reply);
                        });
    }

    @Override
    public String toString() {
        return "group " + name + " of " + topic;
    }
}
