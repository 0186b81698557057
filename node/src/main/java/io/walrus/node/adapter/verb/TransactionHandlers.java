package io.walrus.node.adapter.verb;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.append.PartitionTransactions;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.operation.transaction.CoordinatorRequest;
import io.walrus.node.operation.transaction.Participant;
import io.walrus.node.operation.transaction.TransactionLinks;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.operation.transaction.participant.Participants;
import io.walrus.node.operation.transaction.participant.TransactionJson;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.node.task.Scheduler;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.protocol.TransactionalProducer;
import io.walrus.report.PartitionStatus;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Answers the verbs of transactions, other than appends and acknowledgements. Any thread may call;
 * nothing blocks.
 */
public final class TransactionHandlers implements VerbTable.Feature {

    /** TXEND waits this long for the markers, so that its sender can read what it has committed. */
    private static final long MARKERS_MILLIS_MAX = 1_000;

    private final Transactions transactions;
    private final Participants participants;
    private final PartitionTransactions partitions;
    private final DataPlane plane;
    private final NamedCursors cursors;
    private final Scheduler scheduler;

    public TransactionHandlers(
            Transactions transactions,
            Participants participants,
            PartitionTransactions partitions,
            DataPlane plane,
            NamedCursors cursors,
            Scheduler scheduler) {
        this.transactions = transactions;
        this.participants = participants;
        this.partitions = partitions;
        this.plane = plane;
        this.cursors = cursors;
        this.scheduler = scheduler;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.charged(TransactionCommand.Init.class, this::init);
        verbs.unrouted(TransactionCommand.End.class, (it, isPeer) -> end(it));
        verbs.unrouted(TransactionCommand.Abort.class, (it, isPeer) -> abort(it));
        verbs.routed(
                TransactionCommand.CommitCursor.class,
                ReplyCodecs.DONE,
                (topic, it, call) ->
                        call.completeWith(commitCursor(topic, it, call.chargedUser())));
        verbs.onAnyNode(
                TransactionCommand.Unfinished.class, ReplyCodecs.VERBATIM, this::unfinished);
        verbs.onLeader(
                TransactionCommand.Status.class,
                TransactionLinks.STATUS,
                (topic, it) -> status(topic));
        verbs.onLeader(
                TransactionCommand.Check.class,
                TransactionLinks.STATUS,
                (topic, it) -> check(topic));
        verbs.onLeader(TransactionCommand.Call.class, ReplyCodecs.VERBATIM, this::call);
        verbs.onLeader(TransactionCommand.Mark.class, ReplyCodecs.DONE, this::mark);
    }

    CompletionStage<Reply> init(TransactionCommand.Init init, String user) {
        return transactions
                .init(init.id(), init.timeoutMillis(), null, user, init.instance())
                .thenApply(first -> replyOf(first, false));
    }

    CompletionStage<Reply> end(TransactionCommand.End end) {
        return transactions
                .end(end.producer(), end.commits())
                .thenCompose(next -> replyAfterMarkers(end.id(), next));
    }

    private CompletionStage<Reply> replyAfterMarkers(String id, TransactionalProducer next) {
        return scheduler
                .within(MARKERS_MILLIS_MAX, transactions.awaitMarkers(id), TimeoutException::new)
                .handle((stored, failure) -> replyOf(next, failure != null));
    }

    /** Everything that could refuse the move is checked now, since the commit cannot fail. */
    CompletionStage<Void> commitCursor(
            TopicMetadata topic, TransactionCommand.CommitCursor commit, String user) {
        StoredTopic partition = StoredTopic.of(topic);
        var place = new CursorPosition(commit.segment(), commit.offset());
        CursorPosition kept = place.compareTo(topic.beginning()) < 0 ? topic.beginning() : place;
        Function<Long, CompletionStage<Long>> prepare =
                offset ->
                        cursors.prepareCommit(
                                        topic,
                                        commit.name(),
                                        place,
                                        user,
                                        () -> transactions.checkJoin(commit.producer()))
                                .thenApply(ready -> offset);
        return plane.offsetOf(partition, kept)
                .thenCompose(prepare)
                .thenApply(offset -> new Participant.Cursor(commit.name(), offset))
                .thenApply(cursor -> new Participant(partition, cursor))
                .thenCompose(cursor -> transactions.join(commit.producer(), List.of(cursor)));
    }

    CompletionStage<Reply> abort(TransactionCommand.Abort abort) {
        return transactions
                .abort(abort.number())
                .thenApply(state -> JsonObject.of("state", state.name().toLowerCase(Locale.ROOT)))
                .thenApply(ReplyCodecs::json);
    }

    CompletionStage<PartitionStatus> status(TopicMetadata topic) {
        return partitions.status(topic);
    }

    /** The status is taken again, so that its end covers every record of the commits. */
    CompletionStage<PartitionStatus> check(TopicMetadata topic) {
        return status(topic)
                .thenCompose(
                        first ->
                                transactions.inStates(
                                        first, Set.of(TransactionReport.State.COMMITTING)))
                .thenCompose(
                        committed -> status(topic).thenApply(latest -> without(committed, latest)));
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

    CompletionStage<Reply> call(TopicMetadata topic, TransactionCommand.Call call) {
        Optional<RefusedException> mismatch = CoordinatorTopic.TRANSACTIONS.mismatch(topic);
        if (mismatch.isPresent()) {
            return CompletableFuture.failedStage(mismatch.get());
        }
        return CompletableFuture.completedStage(call.entries().get(0))
                .thenApply(json -> TransactionJson.decode(json, CoordinatorRequest.class))
                .thenCompose(request -> transactions.answer(topic, request))
                .thenApply(TransactionLinks.resultOf(Object.class)::encode);
    }

    CompletionStage<Void> mark(TopicMetadata topic, TransactionCommand.Mark mark) {
        return participants
                .end(topic, new InTransaction.Marker(mark.transaction(), mark.commits()))
                .thenAccept(done -> {});
    }

    CompletionStage<Reply> unfinished(TopicMetadata topic, TransactionCommand.Unfinished wanted) {
        return partitions
                .unfinishedIn(topic, wanted.segment())
                .thenApply(TransactionLinks::toReply);
    }

    private static Reply replyOf(TransactionalProducer producer, boolean isPending) {
        return ReplyCodecs.json(
                JsonObject.of(
                        "producer",
                        producer.producerId(),
                        "epoch",
                        producer.epoch(),
                        "pending",
                        isPending));
    }
}
