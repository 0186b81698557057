package io.walrus.node.routing;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.node.commit.KafkaGroup;
import io.walrus.protocol.Reply;
import java.util.Comparator;
import java.util.List;

/** Encodes the replies to KGROUPS, KGROUP and KREADERS. An instance builds one reply. */
final class KafkaGroupReplies {

    /** Keeps a reply below the default frame limit. */
    private static final int BYTES_MAX = 900_000;

    private long bytes;

    private KafkaGroupReplies() {}

    /** Lists the groups with their topics and states. */
    static Reply list(List<KafkaGroup> groups) {
        var reply = new KafkaGroupReplies();
        var topics = new JsonObject();
        var states = new JsonObject();
        for (KafkaGroup group : groups) {
            var names = new JsonArray(List.copyOf(group.topics()));
            if (reply.fits(group.name(), group.name(), names, state(group))) {
                topics.put(group.name(), names);
                states.put(group.name(), state(group));
            }
        }
        return json(
                new JsonObject()
                        .put("groups", topics)
                        .put("states", states)
                        .put("omitted", groups.size() - topics.size()));
    }

    /** Returns the state of each group that reads a topic. */
    static Reply readers(List<KafkaGroup> groups, String topic) {
        var states = new JsonObject();
        groups.stream()
                .filter(group -> group.topics().contains(topic))
                .forEach(group -> states.put(group.name(), state(group)));
        return json(states);
    }

    /** Describes one group with its members; the object is empty for an unknown group. */
    static Reply describe(List<KafkaGroup> groups, String name) {
        return json(
                groups.stream()
                        .filter(group -> group.name().equals(name))
                        .findFirst()
                        .map(new KafkaGroupReplies()::describe)
                        .orElseGet(JsonObject::new));
    }

    private JsonObject describe(KafkaGroup group) {
        var members = new JsonArray();
        group.members().stream()
                .sorted(Comparator.comparing(KafkaGroup.Member::id))
                .map(KafkaGroupReplies::member)
                .filter(member -> fits(member))
                .forEach(members::add);
        return state(group).put("members", members);
    }

    private static JsonObject state(KafkaGroup group) {
        return group.isDescribed()
                ? new JsonObject()
                        .put("state", group.state())
                        .put("group_protocol", group.protocol())
                        .put("assignor", group.assignor())
                        .put("member_count", group.members().size())
                : new JsonObject();
    }

    private static JsonObject member(KafkaGroup.Member member) {
        var assignment = new JsonObject();
        member.assignment()
                .forEach(
                        (topic, partitions) ->
                                assignment.put(
                                        topic,
                                        new JsonArray(partitions.stream().sorted().toList())));
        return new JsonObject()
                .put("id", member.id())
                .put("instance_id", member.instanceId())
                .put("client_id", member.clientId())
                .put("host", member.host())
                .put("assignment", assignment);
    }

    /** Counts the values towards the limit, unless they would exceed it. */
    private boolean fits(Object... values) {
        long total = bytes + JsonArray.of(values).toBuffer().length();
        if (total > BYTES_MAX) {
            return false;
        }
        bytes = total;
        return true;
    }

    private static Reply json(JsonObject object) {
        return new Reply.Json(object.encode());
    }
}
