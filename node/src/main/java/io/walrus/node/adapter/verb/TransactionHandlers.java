package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.transaction.Participant;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.operation.transaction.participant.PartitionStatus;
import io.walrus.node.plane.DataPlane;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;

/**
 * Answers the verbs of transactions, other than appends and acknowledgements. Any thread may call;
 * nothing blocks.
 */
public final class TransactionHandlers {

    /** TXEND waits this long for the markers, so that its sender can read what it has committed. */
    private static final long MARKERS_MILLIS_MAX = 1_000;

    private final Transactions transactions;
    private final Participants participants;
    private final PartitionTransactions partitions;
    private final DataPlane plane;
    private final Scheduler scheduler;

    public TransactionHandlers(
            Transactions transactions,
            Participants participants,
            PartitionTransactions partitions,
            DataPlane plane,
            Scheduler scheduler) {
        this.transactions = transactions;
        this.participants = participants;
        this.partitions = partitions;
        this.plane = plane;
        this.scheduler = scheduler;
    }

    Future<Reply> init(TransactionCommand.Init init) {
        return transactions
                .init(init.id(), init.timeoutMillis(), null)
                .map(first -> replyOf(first, false));
    }

    Future<Reply> end(TransactionCommand.End end) {
        return transactions
                .end(end.producer(), end.commits())
                .compose(
                        next ->
                                scheduler
                                        .within(
                                                MARKERS_MILLIS_MAX,
                                                transactions.awaitMarkers(end.id()),
                                                TimeoutException::new)
                                        .transform(
                                                markers ->
                                                        Future.succeededFuture(
                                                                replyOf(next, markers.failed()))));
    }

    /** Everything that could refuse the move is checked now, since the commit cannot fail. */
    Future<Void> commitCursor(
            NamedCursors cursors, TopicMetadata topic, TransactionCommand.CommitCursor commit) {
        StoredTopic partition = StoredTopic.of(topic);
        var place = new CursorPosition(commit.segment(), commit.offset());
        return Future.fromCompletionStage(
                        plane.offsetOf(
                                partition,
                                place.compareTo(topic.beginning()) < 0 ? topic.beginning() : place))
                .compose(
                        offset ->
                                cursors.prepareCommit(topic, commit.name(), place)
                                        .map(
                                                new Participant(
                                                        partition,
                                                        new Participant.Cursor(
                                                                commit.name(), offset))))
                .compose(cursor -> transactions.join(commit.producer(), List.of(cursor)));
    }

    Future<Reply> abort(TransactionCommand.Abort abort) {
        return transactions
                .abort(abort.number())
                .map(state -> JsonObject.of("state", state.name().toLowerCase(Locale.ROOT)))
                .map(json -> new Reply.Json(json.encode()));
    }

    Future<PartitionStatus> status(TopicMetadata topic) {
        return Future.fromCompletionStage(partitions.status(topic));
    }

    /** Returns the place of the last stable offset, whichever node leads the partition. */
    CompletionStage<CursorPosition> stableEnd(TopicMetadata topic) {
        return transactions
                .status(topic)
                .compose(
                        status ->
                                Future.fromCompletionStage(
                                        plane.locate(StoredTopic.of(topic), status.stable())))
                .toCompletionStage();
    }

    /** The status is taken again, so that its end covers every record of the commits. */
    Future<PartitionStatus> check(TopicMetadata topic) {
        return status(topic)
                .compose(this::committing)
                .compose(committed -> status(topic).map(latest -> without(committed, latest)));
    }

    /** Asks only the coordinators that have an open transaction in the partition. */
    private Future<Set<Long>> committing(PartitionStatus status) {
        List<Future<List<TransactionReport>>> lists =
                status.open().stream()
                        .map(open -> Transactions.coordinatorOf(open.transaction()))
                        .distinct()
                        .map(coordinator -> transactions.list(coordinator, false))
                        .toList();
        return Future.all(lists).map(all -> committingIn(all.list()));
    }

    private static Set<Long> committingIn(List<List<TransactionReport>> lists) {
        return lists.stream()
                .flatMap(List::stream)
                .filter(one -> one.state() == TransactionReport.State.COMMITTING)
                .map(TransactionReport::number)
                .collect(Collectors.toSet());
    }

    private static PartitionStatus without(Set<Long> committed, PartitionStatus status) {
        return new PartitionStatus(
                status.start(),
                status.stable(),
                status.end(),
                status.open().stream()
                        .filter(open -> !committed.contains(open.transaction()))
                        .toList());
    }

    Future<Reply> call(TopicMetadata topic, TransactionCommand.Call call) {
        return transactions.answer(topic, call);
    }

    Future<Void> mark(TopicMetadata topic, TransactionCommand.Mark mark) {
        return Future.fromCompletionStage(
                        participants.end(
                                topic,
                                new InTransaction.Marker(mark.transaction(), mark.commits())))
                .mapEmpty();
    }

    CompletionStage<Reply> unfinished(TopicMetadata topic, TransactionCommand.Unfinished wanted) {
        return partitions.unfinishedIn(topic, wanted.segment());
    }

    private static Reply replyOf(TransactionalProducer producer, boolean isPending) {
        return new Reply.Json(
                JsonObject.of(
                                "producer",
                                producer.producerId(),
                                "epoch",
                                producer.epoch(),
                                "pending",
                                isPending)
                        .encode());
    }
}
