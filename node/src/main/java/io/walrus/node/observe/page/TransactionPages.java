package io.walrus.node.observe.page;

import io.walrus.metadata.GroupTopic;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.transaction.Participant;
import io.walrus.node.operation.transaction.TransactionReport;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.TransactionList;
import io.walrus.report.TransactionList.Transaction;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The unfinished transactions of the whole cluster, for the console and the command line. A token
 * sees the transactions of its ids and those that change a topic that it may read, but no other
 * topic's name. An instance serves one request.
 */
public final class TransactionPages {
    private static final int LISTED_MAX = 1_000;
    private static final int LISTED_PARTICIPANTS_MAX = 3;
    private static final int PARTICIPANTS_MAX = 1_000;
    private static final int READERS_MAX = 1_000;

    /** A participant in the terms of its user. */
    private record Part(String kind, @Nullable TopicMetadata partition, String name) {
        TransactionList.Change change() {
            return new TransactionList.Change(
                    kind, partition == null ? "" : ClientTopics.nameOf(partition), name);
        }
    }

    private final ClusterQuery query;
    private final HeldReaders readers;

    /** The partitions by id, once a group needs them. Guarded by this object's lock. */
    private final Map<Long, TopicMetadata> byId = new HashMap<>();

    public TransactionPages(ClusterQuery query) {
        this.query = query;
        this.readers = new HeldReaders(query);
    }

    /** Lists one page, oldest first, with the readers in the first partitions of each row. */
    public CompletionStage<Listing.Page<Transaction>> page(Listing listing) {
        return all().thenCompose(
                        all ->
                                listing.fetch(
                                        query,
                                        all,
                                        one -> one.number() + " " + one.producer().id(),
                                        this::withReaders));
    }

    /** Lists the oldest transactions, and asks only the coordinators. */
    public CompletionStage<TransactionList> oldest() {
        return all().thenApply(
                        all ->
                                listOf(
                                        all.size(),
                                        all.stream()
                                                .limit(LISTED_MAX)
                                                .map(
                                                        one ->
                                                                row(
                                                                        one,
                                                                        LISTED_PARTICIPANTS_MAX,
                                                                        Optional.empty()))
                                                .toList()));
    }

    /** Describes a transaction, or those of an id, with the readers that they hold back. */
    public CompletionStage<TransactionList> show(TransactionCommand.Show wanted) {
        return (wanted.isNumber()
                        ? withNumber(Long.parseLong(wanted.name()))
                        : withId(wanted.name()))
                .thenComposeAsync(
                        found ->
                                query.each(
                                        visible(found), one -> withReaders(one, PARTICIPANTS_MAX)),
                        query.worker())
                .thenApply(rows -> listOf(rows.size(), rows));
    }

    private CompletionStage<List<TransactionReport>> all() {
        List<Integer> coordinators =
                IntStream.range(0, CoordinatorTopic.PARTITIONS).boxed().toList();
        return query.fromEach(
                        coordinators,
                        index ->
                                ask(index, it -> it.list(index, false))
                                        .thenComposeAsync(
                                                listed ->
                                                        query.fromEach(
                                                                listed, this::withEnoughToJudge),
                                                query.worker()))
                .whenComplete((all, failure) -> query.extend())
                .thenApplyAsync(this::visible, query.worker());
    }

    /** A list has only the first participants, and the token may see a later one. */
    private CompletionStage<List<TransactionReport>> withEnoughToJudge(TransactionReport one) {
        return one.participants().size() == one.participantCount() || isVisible(one)
                ? CompletableFuture.completedStage(List.of(one))
                : withNumber(one.number());
    }

    private CompletionStage<List<TransactionReport>> withNumber(long number) {
        return ask(CoordinatorTopic.indexOf(number), it -> it.describe(number));
    }

    /** Lists shorten anonymous ids, and the short form does not reveal the coordinator. */
    private CompletionStage<List<TransactionReport>> withId(String id) {
        if (!isShortened(id)) {
            return ask(CoordinatorTopic.indexOf(id), it -> it.describe(id));
        }
        return all().thenApply(
                        all -> all.stream().filter(one -> one.producer().id().equals(id)).toList())
                .thenCompose(found -> query.fromEach(found, one -> withNumber(one.number())));
    }

    private CompletionStage<List<TransactionReport>> ask(
            int coordinator,
            Function<Transactions, CompletionStage<List<TransactionReport>>> call) {
        return query.fetchTransactions(
                        CoordinatorTopic.TRANSACTIONS.nameOf(coordinator),
                        "some of the transactions",
                        call)
                .thenApply(reply -> reply.orElse(List.of()));
    }

    private List<TransactionReport> visible(List<TransactionReport> all) {
        return all.stream()
                .filter(this::isVisible)
                .sorted(
                        Comparator.comparingLong(TransactionReport::startMillis)
                                .thenComparingLong(TransactionReport::number))
                .toList();
    }

    private boolean isVisible(TransactionReport one) {
        String id = one.producer().id();
        return query.owns(id)
                || ((isShortened(id) || query.seesOtherIds())
                        && partsOf(one).anyMatch(part -> part.partition() != null));
    }

    private static boolean isShortened(String id) {
        return id.startsWith("_") && id.endsWith("...");
    }

    private CompletionStage<Transaction> withReaders(TransactionReport one, int participantsMax) {
        List<TopicMetadata> written =
                partsOf(one)
                        .limit(participantsMax)
                        .filter(part -> part.kind().equals("records"))
                        .flatMap(part -> Stream.ofNullable(part.partition()))
                        .toList();
        return query.fromEach(written, partition -> readers.behind(one.number(), partition))
                .thenApply(held -> row(one, participantsMax, Optional.of(held)));
    }

    private Transaction row(
            TransactionReport one,
            int participantsMax,
            Optional<List<TransactionList.Reader>> held) {
        boolean isUnfinished = one.number() != 0;
        Optional<TopicMetadata> store =
                query.view()
                        .topic(
                                CoordinatorTopic.TRANSACTIONS.nameOf(
                                        CoordinatorTopic.indexOf(one.number())));
        return new Transaction(
                one.producer().id(),
                one.state().name().toLowerCase(Locale.ROOT),
                one.number(),
                isUnfinished ? OptionalLong.of(one.startMillis()) : OptionalLong.empty(),
                isUnfinished ? OptionalLong.of(one.ageMillis()) : OptionalLong.empty(),
                isUnfinished ? store.map(it -> it.lastSegment().leaderNode()) : Optional.empty(),
                one.producer().producerId(),
                one.producer().epoch(),
                one.timeoutMillis(),
                one.participantCount(),
                partsOf(one).limit(participantsMax).map(Part::change).toList(),
                held.map(List::size),
                held.map(all -> all.stream().limit(READERS_MAX).toList()));
    }

    private Stream<Part> partsOf(TransactionReport one) {
        return one.participants().stream()
                .map(participant -> partOf(participant).orElse(new Part("deleted", null, "")))
                .filter(
                        part ->
                                part.partition() == null
                                        || query.isVisible(part.partition().topicName()))
                .filter(part -> part.name().isEmpty() || query.isGroupVisible(part.name()));
    }

    private Optional<Part> partOf(Participant participant) {
        TopicMetadata topic = participant.topic().knownIn(query.view()).orElse(null);
        if (topic == null) {
            return Optional.empty();
        }
        Participant.Cursor cursor = participant.cursor();
        return switch (topic.kind()) {
            case USER ->
                    Optional.of(
                            cursor == null
                                    ? new Part("records", topic, "")
                                    : new Part("cursor", topic, cursor.name()));
            case GROUP_STATE -> GroupTopic.of(topic.name()).flatMap(this::partOf);
            case KAFKA_OFFSETS, TRANSACTIONS, CURSORS ->
                    Optional.of(new Part(topic.kind().label(), null, ""));
        };
    }

    private synchronized Optional<Part> partOf(GroupTopic group) {
        if (byId.isEmpty()) {
            ClientTopics.partitions(query.view()).forEach(one -> byId.put(one.id(), one));
        }
        return Optional.ofNullable(byId.get(group.topicId()))
                .map(partition -> new Part("group", partition, group.group()));
    }

    private TransactionList listOf(int total, List<Transaction> rows) {
        ClusterQuery.Problems found = query.problems();
        return new TransactionList(total, rows, found.problems(), found.problemCount());
    }
}
