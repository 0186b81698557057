package io.walrus.node.routing;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.client.OffsetRange;
import io.walrus.metadata.CursorPosition;
import io.walrus.protocol.Reply;
import io.walrus.report.Excess;
import io.walrus.report.GroupReport;
import io.walrus.report.ReportJson;
import io.walrus.report.Usage;
import io.walrus.text.JsonText;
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
    public static final ReplyCodec<Excess> EXCESS = ReplyCodec.of(Excess.class);

    /** USAGE. */
    public static final ReplyCodec<Usage> USAGE = ReplyCodec.of(Usage.class);

    /** TIMEIN. */
    public static final ReplyCodec<Optional<IndexedTimestamp>> TIMESTAMP =
            ReplyCodec.json(
                    found -> found.map(ReportJson::write).orElseGet(JsonObject::new),
                    json ->
                            json.containsKey("offset")
                                    ? Optional.of(ReportJson.read(json, IndexedTimestamp.class))
                                    : Optional.empty());

    /** GROUPS. */
    public static final ReplyCodec<List<String>> NAMES =
            new ReplyCodec<>(
                    names -> new Reply.Json(JsonText.encode(new JsonArray(names))),
                    reply -> strings(JsonText.parseArray(((Reply.Json) reply).text())));

    /** GROUP. */
    public static final ReplyCodec<GroupReport> GROUP = ReplyCodec.of(GroupReport.class);

    /** REDRIVE. */
    public static final ReplyCodec<Long> REDRIVEN =
            ReplyCodec.json(
                    count -> JsonObject.of("returned", count), json -> json.getLong("returned"));

    private ReplyCodecs() {}

    public static Reply json(JsonObject value) {
        return new Reply.Json(JsonText.encode(value));
    }

    public static Reply report(Record value) {
        return json(ReportJson.write(value));
    }

    public static List<String> strings(JsonArray array) {
        return array.stream().map(String::valueOf).toList();
    }
}
