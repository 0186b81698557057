package io.walrus.node.operation.plane;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.function.Function;

/** The native replies about Kafka groups. Released clients and nodes depend on every field. */
public final class KafkaGroupCodecs {

    /** COMMITS: the committed offset of each group. */
    public static final ReplyCodec<Map<String, Long>> COMMITS =
            byGroup(offset -> offset, (json, group) -> json.getLong(group));

    /** KREADERS: the state of each group that reads a topic, without its topics and members. */
    public static final ReplyCodec<Map<String, KafkaGroupStatus>> READERS =
            byGroup(
                    KafkaGroupCodecs::state,
                    (json, group) -> statusIn(json.getJsonObject(group), group, Set.of()));

    /** KGROUPS: the groups with their topics and states, but without members. */
    public static final ReplyCodec<KafkaGroupList> LIST =
            ReplyCodec.json(KafkaGroupCodecs::toJson, KafkaGroupCodecs::listIn);

    /** KGROUP: the state and members of one group, without its name and topics. */
    public static final ReplyCodec<Optional<KafkaGroupStatus>> MEMBERS =
            ReplyCodec.json(
                    found -> found.map(KafkaGroupCodecs::withMembers).orElseGet(JsonObject::new),
                    json ->
                            Optional.of(statusIn(json, "", Set.of()))
                                    .filter(status -> status.group().isDescribed()));

    /** KCONFIG for one group. */
    public static final ReplyCodec<KafkaGroupSettings> CONFIGS =
            ReplyCodec.of(KafkaGroupSettings.class);

    /** KCONFIG without a group: the groups that have configs. */
    public static final ReplyCodec<List<String>> CONFIGURED =
            ReplyCodec.json(
                    groups -> JsonObject.of("groups", groups),
                    json -> ReplyCodecs.strings(json.getJsonArray("groups")));

    private record State(String state, String groupProtocol, String assignor, int memberCount) {}

    /** A coordinator of an earlier release sends no states. */
    private record Listed(
            Map<String, List<String>> groups, Map<String, JsonObject> states, int omitted) {}

    private KafkaGroupCodecs() {}

    private static <V> ReplyCodec<Map<String, V>> byGroup(
            Function<V, Object> encoder, BiFunction<JsonObject, String, V> decoder) {
        return ReplyCodec.json(
                values -> {
                    var json = new JsonObject();
                    values.forEach((group, value) -> json.put(group, encoder.apply(value)));
                    return json;
                },
                json -> {
                    var values = new TreeMap<String, V>();
                    json.fieldNames().forEach(name -> values.put(name, decoder.apply(json, name)));
                    return values;
                });
    }

    private static JsonObject toJson(KafkaGroupList list) {
        var room = new Room();
        var topics = new LinkedHashMap<String, List<String>>();
        var states = new LinkedHashMap<String, JsonObject>();
        for (KafkaGroupStatus status : list.groups()) {
            String name = status.group().name();
            List<String> names = List.copyOf(status.group().topics());
            JsonObject state = state(status);
            if (room.take(name, name, names, state)) {
                topics.put(name, names);
                states.put(name, state);
            }
        }
        int omitted = list.omitted() + list.groups().size() - topics.size();
        return ReportJson.write(new Listed(topics, states, omitted));
    }

    private static KafkaGroupList listIn(JsonObject json) {
        Listed listed = ReportJson.read(json, Listed.class);
        var groups = new ArrayList<KafkaGroupStatus>();
        listed.groups.forEach(
                (name, topics) -> {
                    JsonObject state = listed.states.getOrDefault(name, new JsonObject());
                    groups.add(statusIn(state, name, new TreeSet<>(topics)));
                });
        return new KafkaGroupList(groups, listed.omitted);
    }

    private static JsonObject state(KafkaGroupStatus status) {
        KafkaGroup group = status.group();
        var state =
                new State(group.state(), group.protocol(), group.assignor(), status.memberCount());
        return group.isDescribed() ? ReportJson.write(state) : new JsonObject();
    }

    private static JsonObject withMembers(KafkaGroupStatus status) {
        var room = new Room();
        var members = new JsonArray();
        for (KafkaGroup.Member member : status.members()) {
            JsonObject json = ReportJson.write(member);
            if (room.take(json)) {
                members.add(json);
            }
        }
        return state(status).put("members", members);
    }

    private static KafkaGroupStatus statusIn(JsonObject json, String name, Set<String> topics) {
        State state = ReportJson.read(json, State.class);
        var group =
                new KafkaGroup(
                        name,
                        state.groupProtocol,
                        state.state,
                        state.assignor,
                        topics,
                        json.getJsonArray("members", new JsonArray()).stream()
                                .map(member -> memberIn((JsonObject) member))
                                .toList());
        return new KafkaGroupStatus(group, state.memberCount);
    }

    /** A dynamic member's instance id is null, which a report would read as an empty string. */
    private static KafkaGroup.Member memberIn(JsonObject json) {
        KafkaGroup.Member one = ReportJson.read(json, KafkaGroup.Member.class);
        return new KafkaGroup.Member(
                one.id(),
                json.getString("instance_id"),
                one.clientId(),
                one.host(),
                one.assignment());
    }

    /** Keeps one reply below the default frame limit. */
    private static final class Room {
        private long bytesLeft = 900_000;

        /** Counts the values towards the limit, unless they would exceed it. */
        boolean take(Object... values) {
            int bytes = JsonText.toBuffer(JsonArray.of(values)).length();
            if (bytes > bytesLeft) {
                return false;
            }
            bytesLeft -= bytes;
            return true;
        }
    }
}
