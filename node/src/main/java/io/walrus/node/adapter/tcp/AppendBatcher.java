package io.walrus.node.adapter.tcp;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.internal.WholeBatch;
import io.walrus.node.adapter.tcp.AppendDecoder.Destination;
import io.walrus.node.adapter.verb.ClientRequests;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.routing.AppendListener;
import io.walrus.node.routing.AppendResult;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.BatchPayloads;
import io.walrus.node.storage.format.Payloads;
import io.walrus.node.storage.format.ProducerSequence;
import io.walrus.node.storage.producer.AppendRequest;
import io.walrus.node.task.Stages;
import io.walrus.protocol.BatchCommand;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.TopicRecord;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import io.walrus.protocol.internal.KnownFields;
import io.walrus.protocol.internal.SeparateOutcome;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Joins the single entries that one socket read brought for the same topic into one append, and
 * gives each request its reply. For a topic with several partitions, it routes each PUT by its key
 * and refuses the other appends. Single records are joined with each other, but never across
 * another append to their partition.
 *
 * <p>Used on the session's event loop; results come on any thread and go back through {@code
 * onLoop}.
 */
final class AppendBatcher {

    private final DataPlane plane;
    private final boolean isPeer;
    private final RequestDispatcher.Settle settle;
    private final Consumer<Runnable> onLoop;
    private final AppendDecoder decoder;
    private final Map<Destination, Batch> open = new LinkedHashMap<>();

    /** The open batch of records for each partition. Either this or {@link #open} is empty. */
    private final Map<String, Batch> openRecords = new LinkedHashMap<>();

    private List<Request> requests = List.of();

    /** The open batch that got the last entry, which is usually the right one for the next. */
    private @Nullable Batch last;

    AppendBatcher(
            DataPlane plane,
            boolean isPeer,
            boolean ownsBuffers,
            RequestDispatcher.Settle settle,
            Consumer<Runnable> onLoop) {
        this.plane = plane;
        this.isPeer = isPeer;
        this.decoder = new AppendDecoder(isPeer, ownsBuffers);
        this.settle = settle;
        this.onLoop = onLoop;
    }

    void start(List<Request> requests) {
        this.requests = requests;
        for (int i = 0; i < requests.size(); i++) {
            if (requests.get(i) instanceof Command.Put put) {
                add(batchFor(put.topic(), 0), put.payload(), i);
            } else {
                start((Command) requests.get(i), i);
            }
        }
        sendAll();
    }

    private void start(Command sent, int index) {
        Command request = sent.unpinned();
        if (request instanceof Command.Put put) {
            add(batchFor(put.topic(), 0), put.payload(), index);
        } else if (request instanceof Command.Append append) {
            add(batchFor(append.topic(), 0), append.payload(), index);
        } else if (request instanceof Command.AppendTo append) {
            add(batchFor(append.topic(), append.segment()), append.payload(), index);
        } else if (request instanceof Command.AppendBatch batch) {
            sendAtomic(Destination.of(batch.topic(), 0), Verb.APPENDB, -1, batch.entries(), index);
        } else if (request instanceof Command.BatchTo batch) {
            Destination to = Destination.of(batch.topic(), batch.segment());
            sendAtomic(to, Verb.BATCHTO, -1, batch.entries(), index);
        } else if (request instanceof Command.AppendNumbered numbered) {
            addNumbered(numbered, sent, index);
        } else if (request instanceof RecordCommand.Append records) {
            addRecords(records, sent, index);
        } else if (request instanceof RecordCommand.Conditional append) {
            sendAll();
            sendWhole(append.topic(), append.verb(), decoder.conditional(append, sent), index);
        } else if (request instanceof TransactionCommand.AppendRecords records) {
            sendAll();
            sendWhole(records.topic(), Verb.TXAPPEND, decoder.inTransaction(records, sent), index);
        } else if (isPeer && request instanceof BatchCommand.Append append) {
            addForwarded(sent, append, index);
        } else {
            settle.settle(
                    index,
                    new Reply.Err(ErrorCode.UNSUPPORTED, "this server does not support " + sent));
        }
    }

    /** A check of the class is cheaper than one of an interface, and nearly always enough. */
    private static boolean isPut(Request append) {
        return append instanceof Command.Put
                || ((Command) append).unpinned() instanceof Command.Put;
    }

    /** The node that received the batch from its client has validated it. */
    private void addForwarded(Command command, BatchCommand.Append append, int index) {
        WholeBatch batch;
        try {
            batch = WholeBatch.read(Payloads.viewOf(append.batch(), 0).slice(), 0);
        } catch (IllegalArgumentException malformed) {
            settle.settle(index, new Reply.Err(ErrorCode.BAD_REQUEST, malformed.getMessage()));
            return;
        }
        sendBatch(command, batch.form(), BatchPayloads.of(batch), index);
    }

    /** Sends the validated entries of an APPENDZ. */
    void sendBatch(Command command, WholeBatch.Form form, List<ByteBuffer> payloads, int index) {
        sendAll();
        var append = (BatchCommand.Append) command.unpinned();
        sendWhole(append.topic(), Verb.APPENDZ, decoder.batch(command, form, payloads), index);
    }

    /** Single entries whose numbers follow each other travel together. */
    private void addNumbered(Command.AppendNumbered numbered, Command sent, int index) {
        var to =
                new Destination(
                        numbered.topic(),
                        numbered.segment(),
                        numbered.producer(),
                        AppendDecoder.topicIdOf(sent),
                        false);
        if (isSeparate(sent, to)) {
            sendSeparate(sent, to, numbered.sequence(), index);
            return;
        }
        if (numbered.entries().size() > 1) {
            sendAtomic(to, Verb.APPENDP, numbered.sequence(), numbered.entries(), index);
            return;
        }
        sendRecords();
        Batch batch = open.get(to);
        if (batch != null && !batch.isFollowedBy(numbered.sequence())) {
            send(batch);
            batch = null;
        }
        if (batch == null) {
            batch = new Batch(to, numbered.sequence());
            open.put(to, batch);
        }
        add(batch, numbered.entries().get(0), index);
    }

    /** The open batch for entries without numbers. */
    private Batch batchFor(String topic, int segment) {
        if (last == null || last.to.segment() != segment || !last.to.topic().equals(topic)) {
            sendRecords();
            last = open.computeIfAbsent(Destination.of(topic, segment), to -> new Batch(to, -1));
        }
        return last;
    }

    private void add(Batch batch, Buffer payload, int index) {
        batch.add(decoder.stored(payload, batch.sequence >= 0, true), index);
        if (batch.payloads.size() == SeparateOutcome.ENTRIES_MAX) {
            send(batch);
        }
    }

    private void send(Batch batch) {
        if (batch.to.isRecords()) {
            openRecords.remove(ClientRequests.storedName(batch.to.topic()));
        } else {
            open.remove(batch.to);
        }
        last = null;
        batch.send();
    }

    private void sendAll() {
        sendPlain();
        sendRecords();
    }

    private void sendPlain() {
        sendAndClear(open);
        last = null;
    }

    private void sendRecords() {
        sendAndClear(openRecords);
    }

    private static void sendAndClear(Map<?, Batch> batches) {
        if (!batches.isEmpty()) {
            batches.values().forEach(Batch::send);
            batches.clear();
        }
    }

    /** Sends the entries of one request, which stay together, behind those that came before it. */
    private void sendAtomic(
            Destination to, Verb verb, long sequence, List<Buffer> payloads, int index) {
        sendAll();
        sendWhole(
                to.topic(),
                verb,
                decoder.request(to, sequence, decoder.stored(payloads, sequence >= 0), true),
                index);
    }

    /** A Kafka batch is never joined, because its origin applies to that batch only. */
    private void addRecords(RecordCommand.Append append, Command sent, int index) {
        ProducerSequence first =
                AppendDecoder.firstOf(append.producer(), append.sequence(), decoder.originOf(sent));
        var to =
                new Destination(
                        append.topic(),
                        append.segment(),
                        first.producer(),
                        AppendDecoder.topicIdOf(sent),
                        true,
                        decoder.partitionsOf(sent));
        if (isSeparate(sent, to)) {
            sendSeparate(sent, to, first.sequence(), index);
            return;
        }
        if (append.entries().size() > 1 || first.isKafka()) {
            sendAll();
            List<ByteBuffer> records = decoder.stored(append.entries(), !first.isNone());
            sendWhole(
                    to.topic(),
                    Verb.APPENDR,
                    decoder.request(to, first.sequence(), records, true).from(first.origin()),
                    index);
            return;
        }
        sendPlain();
        String partition = ClientRequests.storedName(to.topic());
        Batch batch = openRecords.get(partition);
        if (batch != null && !(batch.to.equals(to) && batch.isFollowedBy(first.sequence()))) {
            send(batch);
            batch = null;
        }
        if (batch == null) {
            batch = new Batch(to, first.sequence());
            openRecords.put(partition, batch);
        }
        add(batch, append.entries().get(0), index);
    }

    /** Only a client that numbers its entries can resolve those whose outcome is unknown. */
    private boolean isSeparate(Command sent, Destination to) {
        return !isPeer
                && to.segment() > 0
                && to.producer() > 0
                && Fields.of(sent).asksFor(KnownFields.SEPARATE);
    }

    private void sendSeparate(Command sent, Destination to, long sequence, int index) {
        sendAll();
        var append = (Command.OnTopic) sent.unpinned();
        if (append.entries().size() > SeparateOutcome.ENTRIES_MAX) {
            String why =
                    "expected at most %s separate entries, got %s; send several requests"
                            .formatted(SeparateOutcome.ENTRIES_MAX, append.entries().size());
            settle.settle(index, new Reply.Err(ErrorCode.BAD_REQUEST, why));
            return;
        }
        AppendRequest request =
                decoder.request(to, sequence, decoder.stored(append.entries(), true), false);
        Consumer<Reply> answer = answerTo(index);
        send(
                to.topic(),
                append.verb(),
                request,
                new SeparateResults(request.count(), Fields.of(sent), answer),
                answer);
    }

    private void sendWhole(String topic, Verb verb, AppendRequest request, int index) {
        Consumer<Reply> answer = answerTo(index);
        send(
                topic,
                verb,
                request,
                (count, result) -> answer.accept(replyOf(result, 0, true)),
                answer);
    }

    private Consumer<Reply> answerTo(int index) {
        return reply -> onLoop.accept(() -> settle.settle(index, reply));
    }

    private void send(
            String topic,
            Verb verb,
            AppendRequest request,
            AppendListener results,
            Consumer<Reply> refused) {
        resolve(
                topic,
                refused,
                partitions -> {
                    if (partitions > 1) {
                        refused.accept(Partition.refusal(verb, topic, partitions));
                    } else {
                        plane.append(ClientRequests.storedName(topic), request, results);
                    }
                });
    }

    /** Reports how many partitions a name stands for, in the order of the calls for that name. */
    private void resolve(String topic, Consumer<Reply> refused, IntConsumer partitions) {
        if (isPeer || TopicName.hasPartition(topic)) {
            partitions.accept(1);
        } else {
            Stages.onComplete(
                    plane.partitionCount(topic),
                    partitions::accept,
                    failure -> refused.accept(Refusals.of(failure)));
        }
    }

    /** The key of the envelope that earlier clients write, or null if the payload is not one. */
    private static @Nullable Buffer keyOf(ByteBuffer payload) {
        if (!payload.hasRemaining() || payload.get(payload.position()) != '{') {
            return null;
        }
        Buffer copy =
                Buffer.buffer(payload.remaining())
                        .appendBytes(
                                payload.array(),
                                payload.arrayOffset() + payload.position(),
                                payload.remaining());
        return KeyedEntry.keyOf(TopicRecord.of(copy));
    }

    private static Reply replyOf(AppendResult result, int ahead, boolean asksPlace) {
        if (result instanceof AppendResult.Failed failed) {
            return new Reply.Err(failed.code(), failed.message());
        }
        if (!asksPlace) {
            return Reply.ok();
        }
        var stored = (AppendResult.Stored) result;
        return new Reply.Place(stored.segment().number(), stored.firstOffset() + ahead);
    }

    /** Entries for one destination, and the requests that they came with. */
    private final class Batch {
        private final Destination to;

        /** The first one's number, if they are numbered. */
        private final long sequence;

        private final List<ByteBuffer> payloads = new ArrayList<>(1);

        /** The index of each payload's request. */
        private int[] indexes = new int[1];

        /** How many have their result; used by the listener, which gets one call at a time. */
        private int settled;

        Batch(Destination to, long sequence) {
            this.to = to;
            this.sequence = sequence;
        }

        boolean isFollowedBy(long next) {
            return sequence < 0 || sequence + payloads.size() == next;
        }

        void add(ByteBuffer payload, int index) {
            if (payloads.size() == indexes.length) {
                indexes = Arrays.copyOf(indexes, 4 * indexes.length);
            }
            indexes[payloads.size()] = index;
            payloads.add(payload);
        }

        void send() {
            resolve(
                    to.topic(),
                    refusal ->
                            onLoop.accept(
                                    () ->
                                            Arrays.stream(indexes, 0, payloads.size())
                                                    .forEach(
                                                            index ->
                                                                    settle.settle(index, refusal))),
                    partitions -> {
                        if (partitions > 1) {
                            spread(partitions);
                        } else {
                            sendToPartition();
                        }
                    });
        }

        /** Entries without a key stay together, and the next batch goes to the next partition. */
        private void spread(int partitions) {
            int withoutKey = -1;
            var batches = new TreeMap<Integer, Batch>();
            for (int i = 0; i < payloads.size(); i++) {
                int index = indexes[i];
                Verb verb = ((Command) requests.get(index)).verb();
                if (verb != Verb.PUT) {
                    Reply refusal = Partition.refusal(verb, to.topic(), partitions);
                    onLoop.accept(() -> settle.settle(index, refusal));
                    continue;
                }
                Buffer key = keyOf(payloads.get(i));
                if (key == null && withoutKey < 0) {
                    withoutKey = plane.nextPartition(to.topic(), partitions);
                }
                batches.computeIfAbsent(
                                key == null ? withoutKey : Partitioner.ofKey(key, partitions),
                                partition ->
                                        new Batch(
                                                to.in(
                                                        new Partition(to.topic(), partition)
                                                                .storedName()),
                                                -1))
                        .add(payloads.get(i), index);
            }
            batches.values().forEach(Batch::sendToPartition);
        }

        private void sendToPartition() {
            plane.append(
                    ClientRequests.storedName(to.topic()),
                    decoder.request(to, sequence, payloads, false),
                    (count, result) -> {
                        // A result that comes on the event loop may overtake one that is posted to
                        // it.
                        int from = settled;
                        settled += count;
                        onLoop.accept(() -> settleFrom(from, count, result));
                    });
        }

        private void settleFrom(int from, int count, AppendResult result) {
            for (int i = 0; i < count; i++) {
                int index = indexes[from + i];
                settle.settle(index, replyOf(result, i, !isPut(requests.get(index))));
            }
        }
    }
}
