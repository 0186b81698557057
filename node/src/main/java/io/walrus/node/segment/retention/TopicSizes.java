package io.walrus.node.segment.retention;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.peer.PeerLinks;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.report.ReportJson;
import io.walrus.report.Usage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;

/**
 * Finds the sizes of a topic's segments. A size that was not recorded with the seal is measured on
 * a whole replica, here or on another node. Any thread; nothing blocks.
 */
public final class TopicSizes {

    /**
     * One segment in a reply to SIZES. An earlier release does not compress, and sends no stored
     * size.
     */
    record Measured(
            long entries,
            long bytes,
            OptionalLong storedBytes,
            long oldestMillis,
            long newestMillis)
            implements ReportJson.CamelCase {
        static Measured in(JsonObject json) {
            return ReportJson.read(json, Measured.class);
        }

        Usage.Size usage() {
            return new Usage.Size(bytes, storedBytes.orElse(bytes));
        }
    }

    private final LeaseHolder self;
    private final MetadataService metadata;
    private final SegmentStore store;
    private final PeerLinks peers;

    public TopicSizes(
            LeaseHolder self, MetadataService metadata, SegmentStore store, PeerLinks peers) {
        this.self = self;
        this.metadata = metadata;
        this.store = store;
        this.peers = peers;
    }

    /** By segment; those of nodes that do not answer are missing. */
    public CompletionStage<Map<Integer, SegmentSize>> of(TopicMetadata topic) {
        var known = new HashMap<Integer, SegmentSize>();
        var unrecorded = new ArrayList<SegmentMetadata>();
        for (SegmentMetadata segment : topic.segments()) {
            segment.size()
                    .ifPresentOrElse(
                            size -> known.put(segment.number(), size),
                            () -> unrecorded.add(segment));
        }
        return store.sizes(topic, unrecorded)
                .thenCompose(
                        here -> {
                            known.putAll(here);
                            return withOthers(topic, known);
                        });
    }

    /** Measures only the open segment, which this node leads. */
    CompletionStage<Map<Integer, SegmentSize>> ofOpen(TopicMetadata topic) {
        SegmentMetadata open = topic.lastSegment();
        return store.reads().readableCount(StoredSegment.of(topic, open.number())) == 0
                ? CompletableFuture.completedStage(Map.of())
                : store.sizes(topic, List.of(open));
    }

    private CompletionStage<Map<Integer, SegmentSize>> withOthers(
            TopicMetadata topic, Map<Integer, SegmentSize> here) {
        return askHolders(
                        topic,
                        segment ->
                                !here.containsKey(segment.number())
                                        && segment.count().orElse(0) > 0)
                .thenApply(
                        answers -> {
                            var sizes = new HashMap<Integer, SegmentSize>();
                            answers.forEach(answer -> sizes.putAll(parse(answer, topic)));
                            sizes.putAll(here);
                            return sizes;
                        });
    }

    /** Measures each segment on this node if it is here, and otherwise on one that holds it. */
    public CompletionStage<Usage> usage(TopicMetadata topic) {
        List<SegmentMetadata> unrecorded =
                topic.segments().stream()
                        .filter(segment -> segment.size().isEmpty() && segment.count().isPresent())
                        .toList();
        return store.sizes(topic, unrecorded)
                .thenCompose(measured -> store.onWorker(() -> usageHere(topic, measured)))
                .thenCompose(
                        here ->
                                askHolders(topic, segment -> !here.containsKey(segment.number()))
                                        .thenApply(answers -> usage(topic, here, answers)))
                .thenApply(sizes -> withIndex(topic, sizes));
    }

    private Usage withIndex(TopicMetadata topic, Usage sizes) {
        long indexBytes = store.keys().diskBytes(StoredTopic.of(topic));
        return new Usage(sizes.total(), sizes.isComplete(), sizes.segments(), indexBytes);
    }

    private Map<Integer, Usage.Size> usageHere(
            TopicMetadata topic, Map<Integer, SegmentSize> measured) {
        var here = new HashMap<Integer, Usage.Size>();
        for (SegmentMetadata segment : topic.segments()) {
            if (segment.isSealedEmpty() || segment.isUnused() || segment.isGivenUp()) {
                here.put(segment.number(), Usage.Size.NONE);
            } else if (segment.isOffloaded()) {
                here.put(segment.number(), new Usage.Size(segment.size().orElseThrow().bytes(), 0));
            } else if (segment.isAt(self.nodeId(), self.storeId())) {
                long stored = storedBytes(topic, segment.number());
                long bytes =
                        segment.size()
                                .or(() -> Optional.ofNullable(measured.get(segment.number())))
                                .filter(
                                        size ->
                                                store.packed()
                                                        .isPacked(
                                                                StoredSegment.of(
                                                                        topic, segment.number())))
                                .map(SegmentSize::bytes)
                                .orElse(stored);
                if (stored > 0 || segment.count().isEmpty()) {
                    here.put(segment.number(), new Usage.Size(bytes, stored));
                }
            }
        }
        return here;
    }

    private long storedBytes(TopicMetadata topic, int segment) {
        return store.packed().storedBytes(StoredSegment.of(topic, segment));
    }

    private static Usage usage(
            TopicMetadata topic, Map<Integer, Usage.Size> here, List<JsonObject> answers) {
        var sizes = new HashMap<>(here);
        for (SegmentMetadata segment : topic.segments()) {
            answers.stream()
                    .map(answer -> answer.getJsonObject(Integer.toString(segment.number())))
                    .filter(Objects::nonNull)
                    .map(Measured::in)
                    .max(Comparator.comparing(Measured::entries))
                    .map(Measured::usage)
                    .ifPresent(size -> sizes.putIfAbsent(segment.number(), size));
        }
        return new Usage(sizes, sizes.size() == topic.segments().size());
    }

    /** Asks several holders of each wanted segment, since the first may have just failed. */
    private CompletionStage<List<JsonObject>> askHolders(
            TopicMetadata topic, Predicate<SegmentMetadata> isWanted) {
        ClusterMetadata view = metadata.view();
        return Stages.all(
                topic.segments().stream()
                        .filter(isWanted)
                        .flatMap(segment -> peers.worthAsking(segment.holders(view)).stream())
                        .filter(id -> id != self.nodeId())
                        .distinct()
                        .sorted()
                        .flatMap(id -> view.node(id).stream())
                        .map(node -> peers.sizes(node, topic.name(), topic.id()))
                        .toList());
    }

    /** A node of an earlier release also reports its partial copies, which are left out. */
    private static Map<Integer, SegmentSize> parse(JsonObject told, TopicMetadata topic) {
        var sizes = new HashMap<Integer, SegmentSize>();
        for (String number : told.fieldNames()) {
            Measured size = Measured.in(told.getJsonObject(number));
            sizes.put(
                    Integer.parseInt(number),
                    new SegmentSize(
                            size.entries, size.bytes, size.oldestMillis, size.newestMillis));
        }
        Map<Integer, Long> counts = topic.sealedCounts();
        sizes.entrySet()
                .removeIf(
                        size ->
                                size.getValue().entries()
                                        != counts.getOrDefault(size.getKey(), -1L));
        return sizes;
    }

    /** Answers another node: what is here. */
    public CompletionStage<JsonObject> answer(TopicMetadata topic) {
        return store.sizes(topic, topic.segments())
                .thenCompose(sizes -> store.onWorker(() -> write(topic, sizes)));
    }

    private JsonObject write(TopicMetadata topic, Map<Integer, SegmentSize> sizes) {
        var json = new JsonObject();
        sizes.forEach(
                (number, size) -> {
                    var stored = OptionalLong.of(storedBytes(topic, number));
                    var measured =
                            new Measured(
                                    size.entries(),
                                    size.bytes(),
                                    stored,
                                    size.oldestMillis(),
                                    size.newestMillis());
                    json.put(number.toString(), ReportJson.write(measured));
                });
        return json;
    }
}
