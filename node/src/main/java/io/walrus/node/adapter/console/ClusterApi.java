package io.walrus.node.adapter.console;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.observe.ClientTopics;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.GroupPages;
import io.walrus.node.observe.page.HttpReports;
import io.walrus.node.observe.page.Listing;
import io.walrus.node.observe.page.TopicPages;
import io.walrus.node.observe.page.TransactionPages;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.PartitionStatus;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Answers the paths under {@code /api/v1/cluster/}, which cover the whole cluster. Requests arrive
 * on the event loop, and their pages are built on worker threads.
 *
 * <p>The paths are specified in {@code node/docs/reference/http-api.md}.
 */
final class ClusterApi {

    private static final int REQUESTS_MAX = 32;

    static final String PATHS =
            "overview, nodes, topics, topic, partitions, segments, cursors, groups, group, kafka-groups,"
                    + " kafka-group, transactions, transaction, entries, search, ends, tail and actions";

    private static final Pattern TAIL_OFFSET = Pattern.compile("([0-9]{1,5})-([0-9]{1,18})");

    /** A scan, and the offsets {@code [start, end)} that its partition offers to readers. */
    private record Entries(
            EntryScan.Result scan,
            long topicId,
            long start,
            long end,
            boolean hasMarkers,
            @Nullable Long heldBackBy,
            long holes,
            boolean isComplete) {}

    /** The offset at which readers stop in each partition. */
    private record Ends(long topicId, List<Long> ends) {}

    /** The newest entries of some partitions, by their numbers. */
    private record Tail(Map<Integer, Entries> partitions) {}

    private final Context context;
    private final HttpReports reports;
    private final ClusterQuery.Factory queries;

    private int running;

    ClusterApi(Context context, HttpReports reports, ClusterQuery.Factory queries) {
        this.context = context;
        this.reports = reports;
        this.queries = queries;
    }

    void answer(HttpRoute route, MultiMap params, Viewer viewer, HttpAnswer answer) {
        if (running >= REQUESTS_MAX) {
            answer.retryLater(
                    "this node is already building " + REQUESTS_MAX + " pages; try again");
            return;
        }
        running++;
        Executor worker = task -> context.executeBlocking(Executors.callable(task), false);
        ClusterQuery query = queries.start(worker, viewer.scope());
        var request = new Request(query, params, viewer);
        CompletionStage<String> text =
                CompletableFuture.completedStage(route)
                        .thenComposeAsync(request::page, worker)
                        .thenApplyAsync(page -> text(page, query.problems()), worker);
        Future.fromCompletionStage(text, context)
                .onComplete(
                        done -> {
                            running--;
                            query.end();
                        })
                .onComplete(json -> answer.json(200, json), answer::failed);
    }

    private static String text(Record page, ClusterQuery.Problems problems) {
        return JsonText.encode(
                ReportJson.writeCamelCase(page).mergeIn(ReportJson.writeCamelCase(problems)));
    }

    /** One request with its parameters. */
    private final class Request {
        private final ClusterQuery query;
        private final MultiMap params;
        private final Viewer viewer;

        Request(ClusterQuery query, MultiMap params, Viewer viewer) {
            this.query = query;
            this.params = params;
            this.viewer = viewer;
        }

        CompletionStage<? extends Record> page(HttpRoute route) {
            return switch (route) {
                case CLUSTER_OVERVIEW -> CompletableFuture.completedStage(overview());
                case CLUSTER_NODES -> reports.nodes(query);
                case CLUSTER_TOPICS -> reports.topicPages(query).topics(listing());
                case CLUSTER_TOPIC -> reports.topicPages(query).topic(topic());
                case CLUSTER_PARTITIONS -> reports.topicPages(query).partitions(topic(), listing());
                case CLUSTER_SEGMENTS ->
                        reports.topicPages(query).segments(topicIfGiven(), listing());
                case CLUSTER_CURSORS ->
                        reports.topicPages(query)
                                .cursors(
                                        topicIfGiven(),
                                        "true".equals(params.get("used")),
                                        listing());
                case CLUSTER_GROUPS -> reports.groupPages(query).groups(topicIfGiven(), listing());
                case CLUSTER_GROUP -> group();
                case CLUSTER_KAFKA_GROUPS ->
                        reports.kafkaGroupPages(query).groups(topicIfGiven(), listing());
                case CLUSTER_KAFKA_GROUP ->
                        reports.kafkaGroupPages(query).group(required("group"), listing());
                case CLUSTER_TRANSACTIONS -> new TransactionPages(query).page(listing());
                case CLUSTER_TRANSACTION -> transaction();
                case CLUSTER_ENTRIES -> entries().thenApply(this::ifStillReadable);
                case CLUSTER_SEARCH -> searchAll().thenApply(this::ifStillReadable);
                case CLUSTER_ENDS -> ends().thenApply(this::ifStillReadable);
                case CLUSTER_TAIL -> tail().thenApply(this::ifStillReadable);
                case CLUSTER_ACTIONS ->
                        CompletableFuture.completedStage(
                                Action.refusals(viewer, topic().name(), params.get("group")));
                default -> throw new IllegalStateException(route + " has no handler");
            };
        }

        private Record overview() {
            long after = number("after", 0).orElse(0L);
            return viewer.seesAll()
                    ? reports.overview(after)
                    : reports.overview(after, viewer::sees);
        }

        private CompletionStage<GroupPages.Details> group() {
            TopicMetadata topic = topic();
            return reports.groupPages(query)
                    .group(topic, required("group"), listing())
                    .orElseThrow(
                            () ->
                                    new RequestRefused(
                                            404,
                                            "topic %s has no such group; 'walrus group list %s' lists its groups"
                                                    .formatted(topic.name(), topic.name())));
        }

        private CompletionStage<? extends Record> transaction() {

            try {
                return new TransactionPages(query)
                        .show(new TransactionCommand.Show(true, required("number")));
            } catch (IllegalArgumentException malformed) {
                throw new RequestRefused(400, String.valueOf(malformed.getMessage()));
            }
        }

        private CompletionStage<TopicSearch.Result> searchAll() {
            List<TopicMetadata> partitions = readablePartitions();
            var search = new TextSearch(search());
            String next = params.contains("next") ? required("next") : "0";
            return new TopicSearch(query, partitions, search, next).run();
        }

        private List<TopicMetadata> readablePartitions() {
            List<TopicMetadata> partitions = viewer.partitions(reports, required("topic"));
            requireRead(partitions.get(0));
            return partitions;
        }

        private CompletionStage<Ends> ends() {
            List<TopicMetadata> partitions = readablePartitions();
            return query.each(partitions, this::stableEnd)
                    .thenApply(ends -> new Ends(partitions.get(0).id(), ends));
        }

        private CompletionStage<Long> stableEnd(TopicMetadata partition) {
            return TopicPages.statusOf(query, partition)
                    .thenApply(status -> TopicPages.stableEndOf(partition, status));
        }

        /** Each partition has its own scan, so that a busy one does not hide a quiet one. */
        private CompletionStage<Tail> tail() {
            List<TopicMetadata> partitions = readablePartitions();
            Map<Integer, Long> since = tailOffsets(partitions.size());
            var search = new TextSearch(search());
            var found = new ConcurrentHashMap<Integer, Entries>();
            return query.each(
                            List.copyOf(since.entrySet()),
                            at ->
                                    newest(
                                                    partitions.get(at.getKey()),
                                                    search,
                                                    at.getValue(),
                                                    since.size())
                                            .thenAccept(entries -> found.put(at.getKey(), entries)))
                    .thenApply(done -> new Tail(found));
        }

        private CompletionStage<Entries> newest(
                TopicMetadata partition, TextSearch search, long since, int shares) {
            return TopicPages.statusOf(query, partition)
                    .thenCompose(
                            end ->
                                    scan(
                                            partition,
                                            search,
                                            Optional.empty(),
                                            Long.MAX_VALUE,
                                            since,
                                            end,
                                            shares));
        }

        private Map<Integer, Long> tailOffsets(int partitions) {
            var offsets = new HashMap<Integer, Long>();
            for (String pair : required("since").split("_", TopicSearch.OPEN_MAX)) {
                Matcher parts = TAIL_OFFSET.matcher(pair);
                if (!parts.matches() || Integer.parseInt(parts.group(1)) >= partitions) {
                    throw new RequestRefused(
                            400,
                            "since: expected up to %d of this topic's partitions with an offset each, as in 0-17_2-40, got '%s'"
                                    .formatted(TopicSearch.OPEN_MAX, pair));
                }
                offsets.put(Integer.parseInt(parts.group(1)), Long.parseLong(parts.group(2)));
            }
            return offsets;
        }

        /** The token may have lost its right during the read. */
        private Record ifStillReadable(Record entries) {
            requireRead(topic());
            return entries;
        }

        private void requireRead(TopicMetadata topic) {
            Optional<String> refusal = viewer.entriesRefusal(topic.topicName());
            if (refusal.isPresent()) {
                throw new RequestRefused(403, refusal.get());
            }
        }

        private CompletionStage<Entries> entries() {
            TopicMetadata partition = partition();
            requireRead(partition);
            var search = new TextSearch(search());
            List<String> starts =
                    Stream.of("before", "from", "time", "segment", "since")
                            .filter(params::contains)
                            .toList();
            if (starts.size() > 1) {
                throw new RequestRefused(
                        400,
                        "expected at most one of before, from, time, segment and since, got "
                                + String.join(" and ", starts));
            }
            long before = number("before", 0).orElse(Long.MAX_VALUE);
            long since = number("since", 0).orElse(0L);
            // The end is fetched last, so that it is not before the offset of a time.
            return from(partition)
                    .thenCompose(
                            from ->
                                    TopicPages.statusOf(query, partition)
                                            .thenCompose(
                                                    end ->
                                                            scan(
                                                                    partition, search, from, before,
                                                                    since, end, 1)));
        }

        /** Without the leader, the sealed entries can still be read from their other replicas. */
        private CompletionStage<Entries> scan(
                TopicMetadata partition,
                TextSearch search,
                Optional<Long> from,
                long before,
                long since,
                Optional<PartitionStatus> knownEnd,
                int shares) {
            long start = partition.startOffset();
            long end = Math.max(start, TopicPages.stableEndOf(partition, knownEnd));
            boolean hasMarkers = partition.transactions().isPresent();
            Long blocker =
                    knownEnd.flatMap(status -> status.open().stream().findFirst())
                            .map(PartitionStatus.Open::transaction)
                            .orElse(null);
            long origin = Math.max(start, Math.min(end, from.orElse(before)));
            long limit = from.isPresent() ? end : Math.min(origin, Math.max(start, since));
            if (knownEnd.isEmpty()) {
                query.extend();
            }
            return new EntryScan(query, partition, search, origin, limit, shares)
                    .run()
                    .thenApply(
                            page ->
                                    new Entries(
                                            page,
                                            partition.id(),
                                            start,
                                            end,
                                            hasMarkers,
                                            blocker,
                                            ClientTopics.holesIn(partition),
                                            knownEnd.isPresent()));
        }

        /** Returns the topic offset at which a forward scan starts, or empty for a backward one. */
        private CompletionStage<Optional<Long>> from(TopicMetadata partition) {
            Optional<Long> time = number("time", 0);
            if (time.isPresent()) {
                return find(
                                partition,
                                plane -> plane.placeAt(StoredTopic.of(partition), time.get()))
                        .thenCompose(place -> offsetOf(partition, place));
            }
            Optional<Long> segment = number("segment", 1);
            if (segment.isEmpty()) {
                return CompletableFuture.completedStage(number("from", 0));
            }
            int number = (int) Math.min(Integer.MAX_VALUE, segment.get());
            return partition.isRemoved(number)
                    ? CompletableFuture.completedStage(Optional.of(partition.startOffset()))
                    : offsetOf(
                            partition, new CursorPosition(number, number("offset", 0).orElse(0L)));
        }

        private CompletionStage<Optional<Long>> offsetOf(
                TopicMetadata partition, CursorPosition place) {
            return find(partition, plane -> plane.offsetOf(StoredTopic.of(partition), place))
                    .thenApply(Optional::of);
        }

        private <T> CompletionStage<T> find(
                TopicMetadata partition, Function<DataPlane, CompletionStage<T>> call) {
            return query.call(partition, call)
                    .exceptionally(
                            failure -> {
                                throw new RequestRefused(
                                        Browse.statusOf(Refusals.from(failure).code()),
                                        "cannot find that place: "
                                                + query.cause(partition, failure));
                            });
        }

        private TopicMetadata partition() {
            TopicMetadata topic = topic();
            long index = number("partition", 0).orElse(0L);
            return reports.find(topic.name() + "@" + index)
                    .orElseThrow(
                            () ->
                                    new RequestRefused(
                                            404,
                                            "partition: expected a number from 0 to %d, got %d"
                                                    .formatted(topic.partitions() - 1, index)));
        }

        private @Nullable TopicMetadata topicIfGiven() {
            return params.contains("topic") ? topic() : null;
        }

        private TopicMetadata topic() {
            return viewer.partitions(reports, required("topic")).get(0);
        }

        private Listing listing() {
            String sort = params.contains("sort") ? required("sort") : "name";
            if (!sort.equals("name") && !sort.equals("lag")) {
                throw new RequestRefused(400, "sort: expected name or lag, got '" + sort + "'");
            }
            return new Listing(
                    search(),
                    (int) Math.min(Integer.MAX_VALUE, number("page", 1).orElse(1L)),
                    sort.equals("lag"));
        }

        private String search() {
            String text = params.contains("search") ? required("search") : "";
            if (text.length() > TextSearch.LENGTH_MAX) {
                throw new RequestRefused(
                        400,
                        "search: expected at most %d characters, got %d"
                                .formatted(TextSearch.LENGTH_MAX, text.length()));
            }
            return text;
        }

        private String required(String name) {
            String given = params.get(name);
            if (given == null) {
                throw new RequestRefused(400, "this path requires the parameter '" + name + "'");
            }
            return given;
        }

        private Optional<Long> number(String name, long min) {
            String given = params.get(name);
            if (given == null) {
                return Optional.empty();
            }
            if (!given.matches("[0-9]{1,18}") || Long.parseLong(given) < min) {
                throw new RequestRefused(
                        400,
                        "%s: expected a number of at least %d with up to 18 digits, got '%s'"
                                .formatted(name, min, given));
            }
            return Optional.of(Long.parseLong(given));
        }
    }
}
