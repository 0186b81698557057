package io.walrus.metadata.codec;

import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.walrus.metadata.CatalogCheckpoint;
import io.walrus.metadata.Compacted;
import io.walrus.metadata.CompactionState;
import io.walrus.metadata.CursorPosition;
import io.walrus.metadata.KeyMetadata;
import io.walrus.metadata.Loss;
import io.walrus.metadata.ProducerCheckpoint;
import io.walrus.metadata.ReadRule;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.TransactionCheckpoint;
import io.walrus.metadata.TrimPoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Reads the topics of a state token by token. They are nearly all of a large snapshot, which a node
 * reads before it can start, and a JSON tree of them takes many times the time and memory.
 *
 * <p>A field that a later feature level added has its default if it is missing. Any other missing
 * field, and any unknown one, is an error. Not thread-safe.
 */
final class TopicParser {

    /** Reads the value that starts at the parser's current token. */
    private interface Value<T> {
        T read() throws IOException;
    }

    private final JsonParser parser;
    private final ObjectMapper json;

    /** Thousands of segments name the same few stores, so they share one string for each. */
    private final Map<String, String> storeIds = new HashMap<>();

    TopicParser(JsonParser parser, ObjectMapper json) {
        this.parser = parser;
        this.json = json;
    }

    SortedMap<String, TopicMetadata> topics() throws IOException {
        return map(this::topic);
    }

    TopicMetadata topic() throws IOException {
        String name = null;
        Long id = null;
        List<SegmentMetadata> segments = null;
        CursorPosition cursor = null;
        SortedMap<String, CursorPosition> namedCursors = Collections.emptySortedMap();
        ReadRule reads = ReadRule.AS_NODE;
        int replicas = 0;
        Optional<RetentionRule> retention = Optional.empty();
        List<Long> removedCounts = List.of();
        int partitions = 1;
        SortedMap<String, String> settings = Collections.emptySortedMap();
        Optional<TrimPoint> trim = Optional.empty();
        Optional<ProducerCheckpoint> producers = Optional.empty();
        Optional<CompactionState> compaction = Optional.empty();
        Optional<TransactionCheckpoint> transactions = Optional.empty();
        long removedHoles = 0;
        String creator = "";
        SortedMap<String, String> cursorCreators = Collections.emptySortedMap();
        Optional<CatalogCheckpoint> catalog = Optional.empty();
        KeyMetadata keys = KeyMetadata.NONE;
        expect(JsonToken.START_OBJECT);
        while (nextField()) {
            switch (parser.currentName()) {
                case "name" -> name = text();
                case "id" -> id = parser.getLongValue();
                case "segments" -> segments = list(this::segment);
                case "cursor" -> cursor = position();
                case "namedCursors" -> namedCursors = map(this::position);
                case "reads" -> reads = ReadRule.valueOf(text());
                case "replicas" -> replicas = parser.getIntValue();
                case "retention" -> retention = optional(RetentionRule.class);
                case "removedCounts" -> removedCounts = list(parser::getLongValue);
                case "partitions" -> partitions = parser.getIntValue();
                case "settings" -> settings = map(this::text);
                case "trim" -> trim = optional(TrimPoint.class);
                case "producers" -> producers = optional(ProducerCheckpoint.class);
                case "compaction" -> compaction = optional(CompactionState.class);
                case "transactions" -> transactions = optional(TransactionCheckpoint.class);
                case "removedHoles" -> removedHoles = parser.getLongValue();
                case "creator" -> creator = text();
                case "cursorCreators" -> cursorCreators = map(this::text);
                case "catalog" -> catalog = optional(CatalogCheckpoint.class);
                case "keys" -> keys = optional(KeyMetadata.class).orElse(keys);
                default -> throw unknownField();
            }
        }
        return new TopicMetadata(
                required(name, "name"),
                required(id, "id"),
                required(segments, "segments"),
                required(cursor, "cursor"),
                namedCursors,
                reads,
                replicas,
                retention,
                removedCounts,
                partitions,
                settings,
                trim,
                producers,
                compaction,
                transactions,
                removedHoles,
                creator,
                cursorCreators,
                catalog,
                keys);
    }

    @SuppressWarnings("NullableOptional") // Null is a missing field, and empty is a JSON null.
    private SegmentMetadata segment() throws IOException {
        Integer number = null;
        OptionalLong baseOffset = null;
        SegmentState state = null;
        Long epoch = null;
        Integer leaderNode = null;
        String leaderStore = null;
        Long leaderBoot = null;
        List<Integer> replicas = null;
        OptionalLong count = null;
        List<String> stores = List.of();
        Optional<SegmentSize> size = Optional.empty();
        boolean isUnused = false;
        Loss loss = Loss.NONE;
        Optional<Compacted> compacted = Optional.empty();
        Optional<RemoteCopy> remote = Optional.empty();
        long identity = 0;
        long digest = 0;
        expect(JsonToken.START_OBJECT);
        while (nextField()) {
            switch (parser.currentName()) {
                case "number" -> number = parser.getIntValue();
                case "baseOffset" -> baseOffset = optionalLong();
                case "state" -> state = SegmentState.valueOf(text());
                case "epoch" -> epoch = parser.getLongValue();
                case "leaderNode" -> leaderNode = parser.getIntValue();
                case "leaderStore" -> leaderStore = storeId();
                case "leaderBoot" -> leaderBoot = parser.getLongValue();
                case "replicas" -> replicas = list(parser::getIntValue);
                case "count" -> count = optionalLong();
                case "stores" -> stores = list(this::storeId);
                case "size" -> size = optional(SegmentSize.class);
                case "isUnused" -> isUnused = parser.getBooleanValue();
                case "loss" -> loss = Loss.valueOf(text());
                case "compacted" -> compacted = optional(Compacted.class);
                case "remote" -> remote = optional(RemoteCopy.class);
                case "identity" -> identity = parser.getLongValue();
                case "digest" -> digest = parser.getLongValue();
                default -> throw unknownField();
            }
        }
        return new SegmentMetadata(
                required(number, "number"),
                required(baseOffset, "baseOffset"),
                required(state, "state"),
                required(epoch, "epoch"),
                required(leaderNode, "leaderNode"),
                required(leaderStore, "leaderStore"),
                required(leaderBoot, "leaderBoot"),
                required(replicas, "replicas"),
                required(count, "count"),
                stores,
                size,
                isUnused,
                loss,
                compacted,
                remote,
                identity,
                digest);
    }

    private CursorPosition position() throws IOException {
        Integer segment = null;
        Long offset = null;
        expect(JsonToken.START_OBJECT);
        while (nextField()) {
            switch (parser.currentName()) {
                case "segment" -> segment = parser.getIntValue();
                case "offset" -> offset = parser.getLongValue();
                default -> throw unknownField();
            }
        }
        return new CursorPosition(required(segment, "segment"), required(offset, "offset"));
    }

    private <T> SortedMap<String, T> map(Value<T> value) throws IOException {
        expect(JsonToken.START_OBJECT);
        SortedMap<String, T> map = new TreeMap<>();
        while (nextField()) {
            map.put(parser.currentName(), value.read());
        }
        return map;
    }

    private <T> List<T> list(Value<T> value) throws IOException {
        expect(JsonToken.START_ARRAY);
        List<T> list = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            list.add(value.read());
        }
        return list;
    }

    private <T> Optional<T> optional(Class<T> type) throws IOException {
        return Optional.ofNullable(json.readValue(parser, type));
    }

    private OptionalLong optionalLong() throws IOException {
        return parser.hasToken(JsonToken.VALUE_NULL)
                ? OptionalLong.empty()
                : OptionalLong.of(parser.getLongValue());
    }

    private String storeId() throws IOException {
        return storeIds.computeIfAbsent(text(), first -> first);
    }

    private String text() throws IOException {
        expect(JsonToken.VALUE_STRING);
        return parser.getText();
    }

    /** Moves to the value of the next field, or returns false at the end of the object. */
    private boolean nextField() throws IOException {
        return parser.nextToken() == JsonToken.FIELD_NAME && parser.nextToken() != null;
    }

    private void expect(JsonToken token) throws JsonParseException {
        if (!parser.hasToken(token)) {
            throw new JsonParseException(
                    parser, "expected " + token + ", found " + parser.currentToken());
        }
    }

    private <T> T required(@Nullable T value, String field) throws JsonParseException {
        if (value == null) {
            throw new JsonParseException(parser, "expected the field " + field + ", found none");
        }
        return value;
    }

    private JsonParseException unknownField() throws IOException {
        return new JsonParseException(parser, "found the unknown field " + parser.currentName());
    }
}
