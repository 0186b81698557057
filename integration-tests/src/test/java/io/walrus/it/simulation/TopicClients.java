package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.it.history.HistoryRecorder;
import io.walrus.it.history.Operation;
import io.walrus.it.history.Place;
import io.walrus.metadata.CursorPosition;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** The producers and readers of one topic. They record what they see in the history. */
final class TopicClients {

    final String topic;
    private final Clients clients;
    private final Timeline time;
    private final HistoryRecorder history;

    /** The places of the acknowledged entries. Not valid for a topic that is deleted in the run. */
    private final NavigableSet<CursorPosition> acked = new TreeSet<>();

    /** Where each following reader is, by the node that it keeps using. */
    private final Map<Integer, Place> tails = new HashMap<>();

    TopicClients(Clients clients, String topic) {
        this.clients = clients;
        this.time = clients.time;
        this.history = clients.history;
        this.topic = topic;
    }

    /** Pipelines a few appends on one connection. */
    Future<?> append() {
        Clients.Session session = clients.connect();
        List<Future<?>> replies = new ArrayList<>();
        for (int left = time.between(1, 3); left > 0; left--) {
            String value = clients.newValue();
            HistoryRecorder.PutCall call =
                    history.put(session.client(), session.node(), topic, value);
            replies.add(
                    session.send(new Command.Append(topic, Buffer.buffer(value)))
                            .onSuccess(reply -> recordPut(call, reply)));
        }
        return Future.all(replies);
    }

    /** Appends a few entries atomically. */
    Future<?> appendBatch() {
        Clients.Session session = clients.connect();
        List<Buffer> entries = new ArrayList<>();
        List<HistoryRecorder.PutCall> calls = new ArrayList<>();
        for (int left = time.between(2, 5); left > 0; left--) {
            String value = clients.newValue();
            entries.add(Buffer.buffer(value));
            calls.add(history.put(session.client(), session.node(), topic, value));
        }
        return session.send(new Command.AppendBatch(topic, entries))
                .onSuccess(reply -> recordBatch(calls, reply));
    }

    private void recordBatch(List<HistoryRecorder.PutCall> calls, Reply reply) {
        for (int i = 0; i < calls.size(); i++) {
            recordPut(
                    calls.get(i),
                    reply instanceof Reply.Place first
                            ? new Reply.Place(first.segment(), first.offset() + i)
                            : reply);
        }
    }

    private void recordPut(HistoryRecorder.PutCall call, Reply reply) {
        if (reply instanceof Reply.Place stored) {
            var place = new Place(stored.segment(), stored.offset());
            call.ackedAt(place);
            acked.add(new CursorPosition(stored.segment(), stored.offset()));
        } else if (reply instanceof Reply.Err err && !err.code().mayHaveHappened()) {
            call.refused(err.toString());
        } else {
            call.unknown(reply.toString());
        }
    }

    /** Appends a numbered entry, and resends it or looks for it until the outcome is certain. */
    Future<?> appendOnce() {
        Clients.Session session = clients.connect();
        String value = clients.newValue();
        int segment =
                clients.cluster.consensus.state().topic(topic).orElseThrow().lastSegment().number();
        var append =
                new Command.AppendNumbered(
                        topic, segment, session.client(), 0, List.of(Buffer.buffer(value)));
        HistoryRecorder.PutCall call = history.put(session.client(), session.node(), topic, value);
        return resend(append, 30).onSuccess(reply -> recordPut(call, reply));
    }

    private Future<Reply> resend(Command.AppendNumbered append, int triesLeft) {
        var find = new Command.Find(topic, append.segment(), append.producer(), append.sequence());
        return clients.connect()
                .send(append)
                .compose(
                        reply ->
                                reply instanceof Reply.Place
                                        ? Future.succeededFuture(reply)
                                        : clients.connect().send(find))
                .compose(
                        reply -> {
                            if (reply instanceof Reply.Err) {
                                return triesLeft == 0
                                        ? Future.succeededFuture(
                                                new Reply.Err(ErrorCode.UNKNOWN, reply.toString()))
                                        : clients.sleep(100)
                                                .compose(later -> resend(append, triesLeft - 1));
                            }
                            return Future.succeededFuture(
                                    reply instanceof Reply.Empty ? notFound(append) : reply);
                        });
    }

    /** The entry was never stored, unless a power cut has since taken it from every replica. */
    private Reply notFound(Command.AppendNumbered append) {
        boolean isLost = clients.lost.hasValue(append.entries().getFirst().toString());
        return new Reply.Err(isLost ? ErrorCode.UNKNOWN : ErrorCode.NO_LEADER, "not found");
    }

    Future<Reply> get() {
        Clients.Session session = clients.connect();
        HistoryRecorder.GetCall call = history.get(session.client(), session.node(), topic);
        return session.send(new Command.Get(topic))
                .onSuccess(
                        reply -> {
                            switch (reply) {
                                case Reply.OkPayload entry ->
                                        call.delivered(entry.payload().toString());
                                case Reply.Err err when err.code().mayHaveHappened() ->
                                        call.unknown(err.toString());
                                case Reply.Err err -> call.refused(err.toString());
                                default -> call.empty();
                            }
                        });
    }

    /**
     * Follows the topic with WAIT and READ. Neither may say "nothing there" before an acknowledged
     * entry.
     */
    Future<?> follow(Machine through) {
        Clients.Session session = clients.connect(through);
        Place from = tails.getOrDefault(through.id, new Place(1, 0));
        List<CursorPosition> later =
                List.copyOf(acked.tailSet(new CursorPosition((int) from.segment(), from.offset())));
        Command.OnTopic request =
                time.chance(0.3)
                        ? new Command.Wait(
                                topic, (int) from.segment(), from.offset(), time.between(0, 300))
                        : new Command.Read(
                                topic, (int) from.segment(), from.offset(), time.between(1, 200));
        HistoryRecorder.ReadCall call = history.read(session.client(), session.node(), topic, from);
        return session.send(request)
                .onSuccess(
                        reply -> {
                            Place tail = from;
                            if (reply instanceof Reply.Batch batch) {
                                tail = new Place(batch.nextSegment(), batch.nextOffset());
                                tails.put(through.id, tail);
                                if (!batch.entries().isEmpty()
                                        && tail.segment() == from.segment()) {
                                    call.found(batch.entries().get(0).toString());
                                }
                            }
                            if (!later.stream().allMatch(this::isLost)
                                    && !(reply instanceof Reply.Err)
                                    && !(reply instanceof Reply.Ok)
                                    && tail.equals(from)) {
                                time.fail(
                                        "node %d answered %s with %s, although later entries were acknowledged"
                                                .formatted(session.node(), request, reply));
                            }
                        });
    }

    private boolean isLost(CursorPosition place) {
        return clients.lost.hasEntry(topic, place);
    }

    Future<?> roll() {
        return clients.connect().send(new Command.Roll(topic));
    }

    /** Deletes the topic, often during a rollover, and creates it again. */
    Future<?> recreate() {
        if (time.chance(0.6)) {
            roll();
        }
        Optional<Long> id = clients.idOf(topic);
        return id.isEmpty() ? create() : delete(id.get()).compose(deleted -> create());
    }

    private Future<?> delete(long id) {
        Clients.Session session = clients.connect();
        HistoryRecorder.ChangeCall call = history.delete(session.client(), session.node(), topic);
        return session.send(new PinnedCommand(id, 0, new Command.Delete(topic)))
                .onSuccess(reply -> recordChange(call, reply));
    }

    Future<?> create() {
        Clients.Session session = clients.connect();
        HistoryRecorder.ChangeCall call = history.create(session.client(), session.node(), topic);
        return session.send(new Command.Register(topic))
                .onSuccess(reply -> recordChange(call, reply));
    }

    static void recordChange(HistoryRecorder.ChangeCall call, Reply reply) {
        if (reply instanceof Reply.Err err && err.code().mayHaveHappened()) {
            call.unknown(err.toString());
        } else if (reply instanceof Reply.Err err) {
            call.refused(err.toString());
        } else {
            call.done();
        }
    }

    /** Reads the whole topic through one node and records it, again if retention got in between. */
    void scan(Machine machine) {
        CursorPosition beginning = beginning();
        HistoryRecorder.ScanCall call = history.scan(0, machine.id, topic);
        List<Operation.PlacedValue> entries = readAll(machine);
        if (beginning().equals(beginning)) {
            call.saw(entries);
        } else {
            time.runFor(Consensus.HEARTBEAT_MILLIS);
            scan(machine);
        }
    }

    private CursorPosition beginning() {
        return clients.cluster.consensus.state().topic(topic).orElseThrow().beginning();
    }

    List<Operation.PlacedValue> readAll(Machine machine) {
        List<Operation.PlacedValue> entries = new ArrayList<>();
        Clients.Session session = clients.connect(machine);
        var read = new Command.Read(topic, 1, 0, 1 << 20);
        while (true) {
            Reply reply = clients.await(session.send(read));
            if (!(reply instanceof Reply.Batch batch)) {
                throw new AssertionError(
                        "node %d answered %s with %s".formatted(machine.id, read, reply));
            }
            long offset = batch.nextOffset() - batch.entries().size();
            for (Buffer entry : batch.entries()) {
                entries.add(
                        new Operation.PlacedValue(
                                new Place(batch.nextSegment(), offset++), entry.toString()));
            }
            if (batch.nextSegment() == read.segment() && batch.nextOffset() == read.offset()) {
                return entries;
            }
            read = new Command.Read(topic, batch.nextSegment(), batch.nextOffset(), 1 << 20);
        }
    }
}
