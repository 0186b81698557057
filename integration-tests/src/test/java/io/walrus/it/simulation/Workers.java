package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.history.Operation.PlacedValue;
import io.walrus.it.history.Operation.WorkStep;
import io.walrus.metadata.GroupTopic;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Receipt;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * The workers of one group. They finish entries, give them back, reject them, answer late, or drop
 * them.
 */
final class Workers {

    private static final String GROUP = "workers";

    private final Clients clients;
    private final Timeline time;
    private final HistoryRecorder history;
    private final String topic;
    private final boolean isByKey;
    private final int deliveriesMax;

    /**
     * @param deliveriesMax after which an entry becomes a dead letter; 0: never
     */
    Workers(Clients clients, String topic, boolean isByKey, int deliveriesMax) {
        this.clients = clients;
        this.time = clients.time;
        this.history = clients.history;
        this.topic = topic;
        this.isByKey = isByKey;
        this.deliveriesMax = deliveriesMax;
    }

    private String deadLetters() {
        return topic + "-dead";
    }

    private Command.OnTopic settings() {
        var set = new GroupCommand.Set(topic, GROUP, 1, 0, deliveriesMax, deadLetters());
        return isByKey ? new GroupCommand.SetByKey(set) : set;
    }

    void create() {
        clients.insist(settings());
        if (isByKey) {
            history.work(0, 0, topic, GROUP).was(WorkStep.IN_ORDER, List.of());
        }
    }

    /** Takes some entries and deals with them; creates the group if it has been deleted. */
    Future<?> work() {
        return take(
                time.between(200, 1_500),
                taken -> {
                    int choice = time.between(1, 10);
                    if (choice <= 2) {
                        return choice == 1
                                ? Future.succeededFuture()
                                : send(taken, failure(taken.receipts()));
                    }
                    if (choice == 3) {
                        // The worker moves on, and its ACK arrives much later.
                        clients.sleep(time.between(500, 4_000))
                                .onSuccess(late -> acknowledge(taken));
                        return Future.succeededFuture();
                    }
                    return clients.sleep(time.between(0, 30)).compose(done -> acknowledge(taken));
                });
    }

    /** The delay also selects the verb, so that a seed draws no additional numbers. */
    private GroupCommand failure(List<Receipt> receipts) {
        int delayMillis = time.between(0, 200);
        if (deliveriesMax > 0 && delayMillis % 6 == 0) {
            return new GroupCommand.Reject(topic, GROUP, receipts);
        }
        return delayMillis % 2 == 0
                ? new GroupCommand.GiveBack(topic, GROUP, delayMillis, receipts)
                : new GroupCommand.Excuse(topic, GROUP, delayMillis, receipts);
    }

    private record Taken(long topicId, long groupId, List<Receipt> receipts, List<String> values) {}

    private Future<?> take(int holdMillis, Function<Taken, Future<?>> handle) {
        long topicId = clients.idOf(topic).orElse(0L);
        Optional<Long> groupId = clients.idOf(new GroupTopic(topicId, GROUP).name());
        if (groupId.isEmpty()) {
            return clients.connect().send(settings());
        }
        Clients.Session session = clients.connect();
        HistoryRecorder.WorkCall call =
                history.work(session.client(), session.node(), topic, GROUP);
        var take =
                new GroupCommand.Take(
                        topic,
                        GROUP,
                        time.between(1, 8),
                        1 << 16,
                        holdMillis,
                        time.chance(0.3) ? 200 : 0);
        return session.send(new PinnedCommand(topicId, groupId.get(), take))
                .compose(
                        reply -> {
                            if (reply instanceof Reply.Entries some) {
                                List<String> values =
                                        some.entries().stream()
                                                .map(entry -> Receipt.payloadOf(entry).toString())
                                                .toList();
                                call.was(WorkStep.TAKEN, values);
                                return handle.apply(
                                                new Taken(
                                                        topicId,
                                                        groupId.get(),
                                                        some.entries().stream()
                                                                .map(Receipt::of)
                                                                .toList(),
                                                        values))
                                        .mapEmpty();
                            }
                            return reply instanceof Reply.Err err
                                            && err.code() == ErrorCode.NO_GROUP
                                    ? clients.connect().send(settings()).mapEmpty()
                                    : Future.succeededFuture();
                        });
    }

    private Future<Reply> send(Taken taken, GroupCommand command) {
        return clients.connect().send(new PinnedCommand(taken.topicId(), taken.groupId(), command));
    }

    private Future<?> acknowledge(Taken taken) {
        HistoryRecorder.WorkCall call = history.work(0, 0, topic, GROUP);
        return send(taken, new GroupCommand.Acknowledge(topic, GROUP, taken.receipts()))
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Ok) {
                                call.was(WorkStep.ACKNOWLEDGED, taken.values());
                            } else if (reply instanceof Reply.Err err
                                    && err.code().mayHaveHappened()) {
                                call.was(WorkStep.PERHAPS_ACKNOWLEDGED, taken.values());
                            }
                        });
    }

    Future<?> redrive() {
        return clients.connect().send(new GroupCommand.Redrive(topic, GROUP));
    }

    Future<?> delete() {
        Optional<Long> groupId =
                clients.idOf(topic).flatMap(id -> clients.idOf(new GroupTopic(id, GROUP).name()));
        if (groupId.isEmpty()) {
            return Future.succeededFuture();
        }
        Clients.Session session = clients.connect();
        HistoryRecorder.ChangeCall call =
                history.deleteGroup(session.client(), session.node(), topic, GROUP);
        return session.send(
                        new PinnedCommand(0, groupId.get(), new GroupCommand.Delete(topic, GROUP)))
                .onSuccess(reply -> TopicClients.recordChange(call, reply));
    }

    /** Finishes all entries, and records the dead letters and that nothing is left. */
    void drain(long millisMax) {
        clients.insist(settings());
        long end = time.millis() + millisMax;
        while (true) {
            HistoryRecorder.WorkCall call = history.work(0, 0, topic, GROUP);
            if (isDone(clients, topic, GROUP)) {
                call.was(WorkStep.NOTHING_LEFT, List.of());
                recordDeadLetters();
                return;
            }
            if (time.millis() > end) {
                throw new AssertionError(
                        "the group of %s does not drain: %s"
                                .formatted(
                                        topic,
                                        clients.insist(new GroupCommand.State(topic, GROUP))));
            }
            var tookSome = new AtomicBoolean(true);
            while (tookSome.getAndSet(false) && time.millis() <= end) {
                clients.await(
                        take(
                                5_000,
                                taken -> {
                                    tookSome.set(true);
                                    return acknowledge(taken);
                                }));
            }
            time.runFor(200);
        }
    }

    /** Whether a group reports that it has no entries left. */
    static boolean isDone(Clients clients, String topic, String group) {
        var state =
                new JsonObject(
                        ((Reply.Json) clients.insist(new GroupCommand.State(topic, group))).text());
        return state.getLong("waiting") + state.getLong("taken") + state.getLong("overdue") == 0;
    }

    private void recordDeadLetters() {
        if (clients.idOf(deadLetters()).isPresent()) {
            List<PlacedValue> letters =
                    new TopicClients(clients, deadLetters()).readAll(clients.cluster.anyMachine());
            List<String> values =
                    Stream.concat(
                                    letters.stream().map(PlacedValue::value),
                                    clients.lost.valuesOf(deadLetters()))
                            .map(letter -> letter.substring(letter.indexOf('\n') + 1))
                            // A letter is empty if retention had removed its entry.
                            .filter(value -> !value.isEmpty())
                            .toList();
            history.work(0, 0, topic, GROUP).was(WorkStep.DEAD, values);
        }
    }
}
