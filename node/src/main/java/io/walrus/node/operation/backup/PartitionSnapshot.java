package io.walrus.node.operation.backup;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.Loss;
import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.Replica;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TrimPoint;
import io.walrus.node.operation.append.PartitionTransactions.Cut;
import io.walrus.node.storage.producer.ProducerHistory;
import io.walrus.node.storage.producer.ProducerHistoryFormat;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Retention;
import io.walrus.protocol.TopicName;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;

/**
 * Converts between the metadata of a partition and the JSON that a backup stores for it. The JSON
 * names no node, so it can be restored into a cluster of any size.
 */
final class PartitionSnapshot {

    /** Holds the segments that are empty or that the backup lacks. No member has this store. */
    static final Replica NOWHERE = new Replica(0, "none");

    private static final String REMOVED_HOLES = "removed_holes";
    private static final String MERGE_ONLY = "merge_only";

    private PartitionSnapshot() {}

    /** Removes what needs feature level 10. A merged segment then counts as a compacted one. */
    static void downgrade(JsonObject snapshot) {
        snapshot.remove(REMOVED_HOLES);
        for (Object segment : snapshot.getJsonArray("segments")) {
            ((JsonObject) segment).getJsonObject("compacted", new JsonObject()).remove(MERGE_ONLY);
        }
    }

    static JsonObject write(
            ClusterMetadata view,
            Cut cut,
            CursorPosition cursor,
            Map<String, CursorPosition> namedCursors) {
        TopicMetadata topic = cut.topic();
        var settings =
                new JsonObject()
                        .put("reads", topic.reads().word())
                        .put("replicas", topic.replicas())
                        .put("configs", new JsonObject(new TreeMap<>(topic.settings())));
        topic.retention().ifPresent(rule -> settings.put("retention", rule.word()));
        var named = new JsonObject();
        namedCursors.forEach((name, place) -> named.put(name, write(place)));
        var segments = new JsonArray();
        for (SegmentMetadata segment : topic.segments()) {
            boolean isOpen = segment.state() == SegmentState.OPEN;
            var json =
                    new JsonObject()
                            .put("number", segment.number())
                            .put("epoch", segment.epoch())
                            .put("count", isOpen ? cut.count() : segment.count().orElse(0));
            segment.compacted().ifPresent(result -> json.put("compacted", write(result, segment)));
            segment.remote().ifPresent(copy -> json.put("remote_bytes", copy.bytes()));
            segments.add(!isOpen && segment.isLost(view) ? markLost(json, segment) : json);
        }
        var json =
                new JsonObject()
                        .put("name", topic.name())
                        .put("id", topic.id())
                        .put("partitions", topic.partitions())
                        .put("settings", settings)
                        .put("base_offset", topic.firstSegment().baseOffset().orElse(0))
                        .put("removed_counts", new JsonArray(topic.removedCounts()))
                        .put("cursor", write(cursor))
                        .put("named_cursors", named)
                        .put("segments", segments);
        if (topic.removedHoles() > 0) {
            json.put(REMOVED_HOLES, topic.removedHoles());
        }
        topic.trim()
                .ifPresent(
                        trim ->
                                json.put(
                                        "trim",
                                        write(trim.place()).put("topic_offset", trim.offset())));
        topic.producers()
                .ifPresent(
                        producers ->
                                json.put(
                                        "producers",
                                        new JsonObject()
                                                .put("segment", producers.segment())
                                                .put("base64", producers.base64())));
        topic.compaction()
                .ifPresent(
                        passes ->
                                json.put(
                                        "compaction",
                                        new JsonObject()
                                                .put("generation", passes.generation())
                                                .put("cleaned_offset", passes.cleanedOffset())));
        cut.checkpoint().ifPresent(known -> json.put("transactions", write(known)));
        return json;
    }

    /**
     * The open transactions are stored as aborted, because a backup has no coordinator to end them.
     */
    private static JsonObject write(TransactionCheckpoint checkpoint) {
        TransactionCheckpoint closed = checkpoint;
        for (TransactionCheckpoint.Open open : checkpoint.open()) {
            closed = closed.ended(open.transaction(), false);
        }
        var aborted = new JsonArray();
        closed.aborted()
                .forEach(
                        one ->
                                aborted.add(
                                        JsonArray.of(one.transaction(), one.first(), one.end())));
        return JsonObject.of("aborted", aborted);
    }

    /** The size is included because the remaining entries do not show the times of the range. */
    private static JsonObject write(Compacted result, SegmentMetadata segment) {
        var parts = new JsonArray();
        result.parts().forEach(part -> parts.add(JsonArray.of(part.number(), part.start())));
        var json =
                new JsonObject()
                        .put("generation", result.generation())
                        .put("records", result.records())
                        .put("tombstones", result.tombstones())
                        .put("parts", parts);
        if (result.isMergeOnly()) {
            json.put(MERGE_ONLY, true);
        }
        segment.size().ifPresent(size -> json.put("size", write(size)));
        return json;
    }

    /** The time lets a backup check that the entries which it already has are this segment's. */
    private static JsonObject markLost(JsonObject json, SegmentMetadata segment) {
        json.put("lost", true);
        if (segment.isGivenUp()) {
            json.put("given_up", true).put("skipped", segment.loss() == Loss.SKIPPED);
        }
        segment.size().ifPresent(size -> json.put("newest_millis", size.newestMillis()));
        return json;
    }

    private static JsonObject write(CursorPosition place) {
        return new JsonObject().put("segment", place.segment()).put("offset", place.offset());
    }

    /**
     * Reads a snapshot whose segments also have the {@code holders} and {@code size} that LOAD
     * returned. A last segment without entries stays open. Any other is sealed, and followed by a
     * new one.
     *
     * @param next the placement of the open segment
     * @param givesUp whether the segments that the backup lacks are marked as given up, which
     *     requires {@link io.walrus.metadata.FeatureLevel#RECOVERY}
     * @param nowMillis the time from which tombstones age again, so that the restored consumers
     *     have as long to read them as the original ones had
     * @throws RuntimeException if a field is missing or invalid
     */
    static TopicMetadata read(JsonObject json, Placement next, boolean givesUp, long nowMillis) {
        String name = TopicName.check(json.getString("name"));
        List<SegmentMetadata> segments = segments(json, next, givesUp);
        JsonObject settings = json.getJsonObject("settings");
        var configs = new TreeMap<String, String>();
        settings.getJsonObject("configs")
                .forEach(one -> configs.put(one.getKey(), (String) one.getValue()));
        var named = new TreeMap<String, CursorPosition>();
        json.getJsonObject("named_cursors")
                .forEach(
                        one ->
                                named.put(
                                        TopicName.checkCursor(one.getKey()),
                                        place((JsonObject) one.getValue(), segments)));
        return new TopicMetadata(
                Partition.of(name).storedName(),
                json.getLong("id"),
                segments,
                place(json.getJsonObject("cursor"), segments),
                named,
                ReadRule.of(settings.getString("reads")),
                BackupLinks.checkedReplicas(name, settings.getInteger("replicas")),
                Optional.ofNullable(settings.getString("retention")).map(PartitionSnapshot::rule),
                json.getJsonArray("removed_counts").stream()
                        .map(count -> ((Number) count).longValue())
                        .toList(),
                json.getInteger("partitions"),
                configs,
                Optional.ofNullable(json.getJsonObject("trim"))
                        .map(
                                trim ->
                                        new TrimPoint(
                                                trim.getLong("topic_offset"),
                                                place(trim, List.of()))),
                producersIn(json, segments),
                Optional.ofNullable(json.getJsonObject("compaction"))
                        .map(passes -> compactionIn(passes, nowMillis)),
                Optional.ofNullable(json.getJsonObject("transactions"))
                        .map(known -> checkpointIn(known, segments)),
                json.getLong(REMOVED_HOLES, 0L));
    }

    /** A producer numbers its records from 0 in a renamed copy, and they are not duplicates. */
    private static Optional<ProducerCheckpoint> producersIn(
            JsonObject json, List<SegmentMetadata> segments) {
        int lastSealed = segments.get(segments.size() - 1).number() - 1;
        if (json.getBoolean("renamed", false) && lastSealed > 0) {
            return Optional.of(
                    ProducerCheckpoint.of(
                            lastSealed, ProducerHistoryFormat.encode(ProducerHistory.NONE)));
        }
        return Optional.ofNullable(json.getJsonObject("producers"))
                .map(
                        known ->
                                new ProducerCheckpoint(
                                        known.getInteger("segment"), known.getString("base64")))
                .map(saved -> restoredBefore(lastSealed + 1, saved));
    }

    private static ProducerCheckpoint restoredBefore(int segment, ProducerCheckpoint saved) {
        ProducerHistory history = ProducerHistoryFormat.decode(saved.bytes());
        return ProducerCheckpoint.of(
                saved.segment(), ProducerHistoryFormat.encode(history.restoredBefore(segment)));
    }

    /** Covers every segment but the open one, whether that is new or was empty in the backup. */
    private static TransactionCheckpoint checkpointIn(
            JsonObject json, List<SegmentMetadata> segments) {
        int open = segments.get(segments.size() - 1).number();
        var aborted = new ArrayList<TransactionCheckpoint.Aborted>();
        for (Object listed : json.getJsonArray("aborted")) {
            var one = (JsonArray) listed;
            aborted.add(
                    new TransactionCheckpoint.Aborted(
                            one.getLong(0), one.getInteger(1), Math.min(open, one.getInteger(2))));
        }
        return new TransactionCheckpoint(open - 1, List.of(), aborted);
    }

    private static CompactionState compactionIn(JsonObject json, long nowMillis) {
        long cleaned = json.getLong("cleaned_offset");
        return new CompactionState(
                json.getLong("generation"),
                false,
                cleaned,
                cleaned == 0 ? List.of() : List.of(new CompactionState.Mark(cleaned, nowMillis)));
    }

    private static Compacted compactedIn(JsonObject json) {
        return new Compacted(
                json.getLong("generation"),
                json.getLong("records"),
                json.getLong("tombstones"),
                json.getJsonArray("parts").stream()
                        .map(JsonArray.class::cast)
                        .map(part -> new Compacted.Part(part.getInteger(0), part.getLong(1)))
                        .toList(),
                json.getBoolean(MERGE_ONLY, false));
    }

    static RetentionRule rule(String word) {
        Retention rule = Retention.parse(word).orElseThrow();
        return new RetentionRule(rule.ageMillis(), rule.bytes(), rule.entries(), rule.unread());
    }

    /** A cursor can be beyond the end of a segment that was lost before it was sealed. */
    private static CursorPosition place(JsonObject json, List<SegmentMetadata> segments) {
        var place = new CursorPosition(json.getInteger("segment"), json.getLong("offset"));
        for (SegmentMetadata segment : segments) {
            place = place.within(segment.number(), segment.count().orElse(Long.MAX_VALUE));
        }
        return place;
    }

    private static List<SegmentMetadata> segments(
            JsonObject snapshot, Placement next, boolean givesUp) {
        var segments = new ArrayList<SegmentMetadata>();
        long base = snapshot.getLong("base_offset");
        for (Object json : snapshot.getJsonArray("segments")) {
            SegmentMetadata sealed = sealed((JsonObject) json, base);
            segments.add(givesUp ? sealed.withLoss(lossOf((JsonObject) json)) : sealed);
            base = sealed.endOffset().orElseThrow();
        }
        SegmentMetadata last = segments.get(segments.size() - 1);
        int step = last.isSealedEmpty() && last.compacted().isEmpty() ? 0 : 1;
        if (step == 0) {
            segments.remove(segments.size() - 1);
        }
        // The metadata fills in the stores when the restore finishes.
        segments.add(
                new SegmentMetadata(
                        last.parts().get(last.parts().size() - 1).number() + step,
                        OptionalLong.of(base),
                        SegmentState.OPEN,
                        last.epoch() + step,
                        next.leader(),
                        "",
                        0,
                        next.replicas(),
                        OptionalLong.empty()));
        return segments;
    }

    private static Loss lossOf(JsonObject segment) {
        if (!segment.getBoolean("lost", false)) {
            return Loss.NONE;
        }
        return segment.getBoolean("skipped", false) ? Loss.SKIPPED : Loss.GIVEN_UP;
    }

    private static SegmentMetadata sealed(JsonObject json, long base) {
        int number = json.getInteger("number");
        long count = json.getLong("count");
        if (number < 1 || count < 0 || base < 0) {
            throw new IllegalArgumentException(
                    "invalid segment %d with %d entries from offset %d"
                            .formatted(number, count, base));
        }
        List<Replica> holders =
                count == 0 || json.getBoolean("lost", false)
                        ? List.of(NOWHERE)
                        : json.getJsonArray("holders").stream()
                                .map(JsonObject.class::cast)
                                .map(
                                        one ->
                                                new Replica(
                                                        one.getInteger("node"),
                                                        one.getString("store")))
                                .toList();
        Optional<JsonObject> compacted = Optional.ofNullable(json.getJsonObject("compacted"));
        Optional<SegmentSize> size =
                count == 0
                        ? Optional.of(SegmentSize.EMPTY)
                        : Optional.ofNullable(compacted.orElse(json).getJsonObject("size"))
                                .map(one -> sizeIn(one, count));
        return new SegmentMetadata(
                number,
                OptionalLong.of(base),
                SegmentState.SEALED,
                json.getLong("epoch"),
                holders.get(0).node(),
                holders.get(0).storeId(),
                0,
                holders.stream().map(Replica::node).toList(),
                OptionalLong.of(count),
                holders.stream().map(Replica::storeId).toList(),
                size,
                false,
                Loss.NONE,
                compacted.map(PartitionSnapshot::compactedIn));
    }

    static SegmentSize sizeIn(JsonObject json, long count) {
        return new SegmentSize(
                count,
                json.getLong("bytes"),
                json.getLong("oldest_millis"),
                json.getLong("newest_millis"));
    }

    static JsonObject write(SegmentSize size) {
        return new JsonObject()
                .put("bytes", size.bytes())
                .put("oldest_millis", size.oldestMillis())
                .put("newest_millis", size.newestMillis());
    }
}
