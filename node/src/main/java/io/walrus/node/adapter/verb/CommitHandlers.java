package io.walrus.node.adapter.verb;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.internal.OffsetsChange;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.operation.plane.KafkaGroupCodecs;
import io.walrus.node.operation.routed.RoutedKafkaGroups;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Shares;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.text.JsonText;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;

/** Answers the verbs about Kafka groups. */
public final class CommitHandlers implements VerbTable.Feature {

    private final RoutedKafkaGroups groups;

    public CommitHandlers(RoutedKafkaGroups groups) {
        this.groups = groups;
    }

    @Override
    public void register(VerbTable verbs) {
        verbs.routed(
                RecordCommand.Commits.class,
                KafkaGroupCodecs.COMMITS,
                (topic, it, call) -> groups.commits(topic, call));
        verbs.routed(
                KafkaCommand.KafkaReaders.class,
                KafkaGroupCodecs.READERS,
                (topic, it, call) -> groups.readers(topic, call));
        verbs.routed(
                RecordCommand.KafkaGroups.class,
                KafkaGroupCodecs.LIST,
                (own, it, call) -> groups.groups(own, call));
        verbs.routed(
                KafkaCommand.KafkaGroup.class,
                KafkaGroupCodecs.MEMBERS,
                (own, it, call) -> groups.group(own, it.group(), call));
        verbs.routed(KafkaCommand.KafkaConfigs.class, KafkaGroupCodecs.CONFIGS, this::configs);
        // The router would refuse a topic that is still being restored.
        verbs.unrouted(
                KafkaCommand.KafkaOffsets.class,
                (it, isPeer) -> groups.change(decode(it)).thenApply(done -> Reply.ok()));
        verbs.routed(KafkaCommand.KafkaStore.class, ReplyCodecs.DONE, this::store);
    }

    private void store(TopicMetadata own, KafkaCommand.KafkaStore request, Call<Void> call) {
        try {
            groups.store(own, decode(request.offsets()), call);
        } catch (RefusedException malformed) {
            call.refuse(malformed);
        }
    }

    private static OffsetsChange decode(KafkaCommand.KafkaOffsets request) {
        try {
            return OffsetsChange.of(request);
        } catch (IllegalArgumentException malformed) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST, String.valueOf(malformed.getMessage()));
        }
    }

    private void configs(
            TopicMetadata own, KafkaCommand.KafkaConfigs request, Call<KafkaGroupSettings> call) {
        if (asksForList(request)) {
            groups.configured(own, call.as(KafkaGroupCodecs.CONFIGURED));
        } else {
            groups.configs(own, () -> changeIn(parse(request.entries().get(0))), call);
        }
    }

    private static boolean asksForList(KafkaCommand.KafkaConfigs request) {
        try {
            return parse(request.entries().get(0)).getValue("group") == null;
        } catch (RefusedException malformed) {
            return false;
        }
    }

    private static KafkaGroupSettings.Change changeIn(JsonObject json) {
        JsonObject changes = json.getJsonObject("changes", new JsonObject());
        var values = new LinkedHashMap<String, @Nullable String>();
        changes.fieldNames().forEach(name -> values.put(name, changes.getString(name)));
        return new KafkaGroupSettings.Change(
                json.getString("group"), values, json.getString("user", Shares.EXEMPT));
    }

    private static JsonObject parse(Buffer entry) {
        try {
            return JsonText.parseObject(entry);
        } catch (DecodeException malformed) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST, "expected a JSON object as the entry of KCONFIG");
        }
    }
}
