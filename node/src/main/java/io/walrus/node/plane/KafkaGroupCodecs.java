package io.walrus.node.plane;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import java.util.ArrayList;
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
            ReplyCodec.json(
                    set -> JsonObject.of("configs", set.configs(), "topics", set.topics()),
                    json ->
                            new KafkaGroupSettings(
                                    mapOf(json.getJsonObject("configs"), JsonObject::getString),
                                    ReplyCodecs.strings(json.getJsonArray("topics"))));

    /** KCONFIG without a group: the groups that have configs. */
    public static final ReplyCodec<List<String>> CONFIGURED =
            ReplyCodec.json(
                    groups -> JsonObject.of("groups", groups),
                    json -> ReplyCodecs.strings(json.getJsonArray("groups")));

    private KafkaGroupCodecs() {}

    private static <V> ReplyCodec<Map<String, V>> byGroup(
            Function<V, Object> encoder, BiFunction<JsonObject, String, V> decoder) {
        return ReplyCodec.json(
                values -> {
                    var json = new JsonObject();
                    values.forEach((group, value) -> json.put(group, encoder.apply(value)));
                    return json;
                },
                json -> mapOf(json, decoder));
    }

    private static <V> Map<String, V> mapOf(
            JsonObject json, BiFunction<JsonObject, String, V> field) {
        var values = new TreeMap<String, V>();
        json.fieldNames().forEach(name -> values.put(name, field.apply(json, name)));
        return values;
    }

    private static JsonObject toJson(KafkaGroupList list) {
        var room = new Room();
        var topics = new JsonObject();
        var states = new JsonObject();
        for (KafkaGroupStatus status : list.groups()) {
            String name = status.group().name();
            var names = new JsonArray(List.copyOf(status.group().topics()));
            JsonObject state = state(status);
            if (room.take(name, name, names, state)) {
                topics.put(name, names);
                states.put(name, state);
            }
        }
        return new JsonObject()
                .put("groups", topics)
                .put("states", states)
                .put("omitted", list.omitted() + list.groups().size() - topics.size());
    }

    /** A coordinator of an earlier release sends no states. */
    private static KafkaGroupList listIn(JsonObject json) {
        JsonObject topics = json.getJsonObject("groups");
        JsonObject states = json.getJsonObject("states", new JsonObject());
        var groups = new ArrayList<KafkaGroupStatus>();
        for (String name : topics.fieldNames()) {
            groups.add(
                    statusIn(
                            states.getJsonObject(name, new JsonObject()),
                            name,
                            new TreeSet<>(ReplyCodecs.strings(topics.getJsonArray(name)))));
        }
        return new KafkaGroupList(groups, json.getInteger("omitted", 0));
    }

    private static JsonObject state(KafkaGroupStatus status) {
        KafkaGroup group = status.group();
        return group.isDescribed()
                ? new JsonObject()
                        .put("state", group.state())
                        .put("group_protocol", group.protocol())
                        .put("assignor", group.assignor())
                        .put("member_count", status.memberCount())
                : new JsonObject();
    }

    private static JsonObject withMembers(KafkaGroupStatus status) {
        var room = new Room();
        var members = new JsonArray();
        for (KafkaGroup.Member member : status.members()) {
            JsonObject json =
                    new JsonObject()
                            .put("id", member.id())
                            .put("instance_id", member.instanceId())
                            .put("client_id", member.clientId())
                            .put("host", member.host())
                            .put("assignment", member.assignment());
            if (room.take(json)) {
                members.add(json);
            }
        }
        return state(status).put("members", members);
    }

    private static KafkaGroupStatus statusIn(JsonObject json, String name, Set<String> topics) {
        var group =
                new KafkaGroup(
                        name,
                        json.getString("group_protocol", ""),
                        json.getString("state", ""),
                        json.getString("assignor", ""),
                        topics,
                        json.getJsonArray("members", new JsonArray()).stream()
                                .map(member -> memberIn((JsonObject) member))
                                .toList());
        return new KafkaGroupStatus(group, json.getInteger("member_count", 0));
    }

    private static KafkaGroup.Member memberIn(JsonObject json) {
        return new KafkaGroup.Member(
                json.getString("id"),
                json.getString("instance_id"),
                json.getString("client_id"),
                json.getString("host"),
                mapOf(
                        json.getJsonObject("assignment"),
                        (byTopic, topic) ->
                                byTopic.getJsonArray(topic).stream()
                                        .map(Integer.class::cast)
                                        .toList()));
    }

    /** Keeps one reply below the default frame limit. */
    private static final class Room {
        private long bytesLeft = 900_000;

        /** Counts the values towards the limit, unless they would exceed it. */
        boolean take(Object... values) {
            int bytes = JsonArray.of(values).toBuffer().length();
            if (bytes > bytesLeft) {
                return false;
            }
            bytesLeft -= bytes;
            return true;
        }
    }
}
