package io.walrus.node.plane;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.node.operation.group.GroupReport;
import io.walrus.node.operation.group.GroupStatus;
import io.walrus.node.storage.Usage;
import io.walrus.protocol.Reply;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/** The native replies about topics and their groups. Released clients depend on every field. */
public final class ReplyCodecs {

    /** {@code OK}, for a change that returns nothing. */
    public static final ReplyCodec<Void> DONE = new ReplyCodec<>(done -> Reply.ok(), ok -> null);

    /** For a reply that its caller only passes on, or that holds nothing but entries. */
    public static final ReplyCodec<Reply> VERBATIM =
            new ReplyCodec<>(reply -> reply, reply -> reply);

    /** LOCATE, PLACE and the place of a cursor. */
    public static final ReplyCodec<CursorPosition> PLACE =
            new ReplyCodec<>(
                    place -> new Reply.Place(place.segment(), place.offset()),
                    reply -> {
                        var place = (Reply.Place) reply;
                        return new CursorPosition(place.segment(), place.offset());
                    });

    /** OFFSETOF. */
    public static final ReplyCodec<Long> OFFSET =
            ReplyCodec.json(
                    offset -> JsonObject.of("offset", offset), json -> json.getLong("offset"));

    /** OFFSETS. */
    public static final ReplyCodec<OffsetRange> OFFSETS =
            ReplyCodec.json(
                    range -> JsonObject.of("start", range.start(), "end", range.end()),
                    json -> new OffsetRange(json.getLong("start"), json.getLong("end")));

    /** EXCESS. */
    public static final ReplyCodec<Excess> EXCESS =
            ReplyCodec.json(ReplyCodecs::toJson, ReplyCodecs::excessIn);

    /** USAGE. */
    public static final ReplyCodec<Usage> USAGE =
            ReplyCodec.json(ReplyCodecs::toJson, ReplyCodecs::usageIn);

    /** TIMEIN. */
    public static final ReplyCodec<Optional<IndexedTimestamp>> TIMESTAMP =
            ReplyCodec.json(
                    found ->
                            found.map(
                                            it ->
                                                    JsonObject.of(
                                                            "offset",
                                                            it.offset(),
                                                            "latest",
                                                            it.latestMillis()))
                                    .orElseGet(JsonObject::new),
                    json ->
                            Optional.ofNullable(json.getLong("offset"))
                                    .map(
                                            offset ->
                                                    new IndexedTimestamp(
                                                            offset, json.getLong("latest"))));

    /** GROUPS. */
    public static final ReplyCodec<List<String>> NAMES =
            new ReplyCodec<>(
                    names -> new Reply.Json(new JsonArray(names).encode()),
                    reply -> strings(new JsonArray(((Reply.Json) reply).text())));

    /** GROUP. */
    public static final ReplyCodec<GroupStatus> GROUP =
            ReplyCodec.json(ReplyCodecs::toJson, ReplyCodecs::groupIn);

    /** REDRIVE. */
    public static final ReplyCodec<Long> REDRIVEN =
            ReplyCodec.json(
                    count -> JsonObject.of("returned", count), json -> json.getLong("returned"));

    private ReplyCodecs() {}

    private static JsonObject toJson(Usage usage) {
        var segments = new JsonObject();
        usage.segments().forEach((number, size) -> segments.put(number.toString(), toJson(size)));
        return toJson(usage.total()).put("complete", usage.isComplete()).put("segments", segments);
    }

    private static JsonObject toJson(Usage.Size size) {
        return JsonObject.of("bytes", size.bytes(), "stored_bytes", size.storedBytes());
    }

    private static Usage usageIn(JsonObject json) {
        var sizes = new HashMap<Integer, Usage.Size>();
        JsonObject segments = json.getJsonObject("segments");
        for (String number : segments.fieldNames()) {
            JsonObject size = segments.getJsonObject(number);
            sizes.put(
                    Integer.valueOf(number),
                    new Usage.Size(size.getLong("bytes"), size.getLong("stored_bytes")));
        }
        return new Usage(sizes, json.getBoolean("complete"));
    }

    private static JsonObject toJson(Excess excess) {
        return new JsonObject()
                .put("segments", excess.segments())
                .put("entries", excess.entries())
                .put("bytes", excess.bytes())
                .put("kept_entries", excess.keptEntries())
                .put("kept_bytes", excess.keptBytes())
                .put("first_segment", excess.firstSegment())
                .put("has_own_rule", excess.hasOwnRule());
    }

    private static Excess excessIn(JsonObject json) {
        return new Excess(
                json.getLong("segments"),
                json.getLong("entries"),
                json.getLong("bytes"),
                json.getLong("kept_entries"),
                json.getLong("kept_bytes"),
                json.getInteger("first_segment"),
                json.getBoolean("has_own_rule", false));
    }

    private static JsonObject toJson(GroupStatus status) {
        GroupReport report = status.report();
        JsonObject json =
                new JsonObject()
                        .put("topic", report.topic())
                        .put("group", report.group())
                        .put("waiting", report.waiting())
                        .put("blocked", report.blocked())
                        .put("delayed", report.delayed())
                        .put("taken", report.taken())
                        .put("overdue", report.overdue())
                        .put("redelivered", report.redelivered())
                        .put("dead_letters", report.deadLetters())
                        .put("missed", report.missed())
                        .put("oldest_millis", report.oldestMillis())
                        .put("segment", report.segment())
                        .put("offset", report.offset())
                        .put("max_deliveries", report.maxDeliveries())
                        .put("dead_letter_topic", report.deadLetterTopic())
                        .put("by_key", report.byKey())
                        .put("topic_id", status.topicId())
                        .put("group_id", status.groupId());
        if (report.lastTakeMillis() != null) {
            json.put("last_take_millis", report.lastTakeMillis());
        }
        if (report.lastAckMillis() != null) {
            json.put("last_ack_millis", report.lastAckMillis());
        }
        status.start()
                .ifPresent(
                        start ->
                                json.put("start_segment", start.segment())
                                        .put("start_offset", start.offset()));
        status.nextSegment().ifPresent(number -> json.put("next_segment", number));
        status.partitions().ifPresent(count -> json.put("partitions", count));
        return json;
    }

    /** A coordinator of an earlier release omits the fields that were added later. */
    private static GroupStatus groupIn(JsonObject json) {
        var report =
                new GroupReport(
                        json.getString("topic"),
                        json.getString("group"),
                        json.getLong("waiting", 0L),
                        json.getLong("blocked", 0L),
                        json.getLong("delayed", 0L),
                        json.getLong("taken", 0L),
                        json.getLong("overdue", 0L),
                        json.getLong("redelivered", 0L),
                        json.getLong("dead_letters", 0L),
                        json.getLong("missed", 0L),
                        json.getLong("oldest_millis", 0L),
                        json.getInteger("segment"),
                        json.getLong("offset"),
                        json.getInteger("max_deliveries"),
                        json.getString("dead_letter_topic"),
                        json.getBoolean("by_key", false),
                        json.getLong("last_take_millis"),
                        json.getLong("last_ack_millis"));
        return new GroupStatus(
                report,
                json.getLong("topic_id", 0L),
                json.getLong("group_id", 0L),
                Optional.ofNullable(json.getInteger("start_segment"))
                        .map(segment -> new CursorPosition(segment, json.getLong("start_offset"))),
                Optional.ofNullable(json.getInteger("next_segment")),
                Optional.ofNullable(json.getInteger("partitions")));
    }

    static List<String> strings(JsonArray array) {
        return array.stream().map(String::valueOf).toList();
    }
}
