package io.walrus.node.operation.kafkagroup;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.KafkaCommand;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * The configs that are set on a Kafka group. Clients ask any broker for them, which asks the
 * group's coordinator with KCONFIG.
 *
 * @param topics the topics that determine the rights on the group
 */
public record KafkaGroupSettings(Map<String, String> configs, List<String> topics) {

    /** The settings of a group without configs or offsets. */
    public static final KafkaGroupSettings NONE = new KafkaGroupSettings(Map.of(), List.of());

    /** Configs never expire, and one reply lists all groups of a partition that have some. */
    static final int GROUPS_MAX = 2_000;

    /** Asks for the settings of a group after some changes. */
    public static KafkaCommand.KafkaConfigs request(
            String partition, String group, List<StateRecord.Config> changes) {
        var values = new JsonObject();
        changes.forEach(change -> values.put(change.name(), change.value()));
        Buffer entry = new JsonObject().put("group", group).put("changes", values).toBuffer();
        return new KafkaCommand.KafkaConfigs(partition, List.of(entry));
    }

    /** Asks for the groups that have configs. */
    public static KafkaCommand.KafkaConfigs listRequest(String partition) {
        return new KafkaCommand.KafkaConfigs(partition, List.of(Buffer.buffer("{}")));
    }

    /** Returns whether a request is for {@link #list} instead of {@link #apply}. */
    public static boolean asksForList(KafkaCommand.KafkaConfigs request) {
        try {
            return parse(request.entries().get(0)).getValue("group") == null;
        } catch (RefusedException malformed) {
            return false;
        }
    }

    /** Returns the groups that have configs, on the coordinator. */
    public static CompletionStage<List<String>> list(StoredOffsets stored) {
        return stored.confirmed().thenApply(done -> stored.state().groupsWithConfigs());
    }

    /** Answers on the coordinator, once the changes and all earlier ones are stored. */
    public static CompletionStage<KafkaGroupSettings> apply(
            KafkaCommand.KafkaConfigs request,
            StoredOffsets stored,
            KafkaGroupReports reports,
            MetadataService metadata) {
        JsonObject json = parse(request.entries().get(0));
        String group = json.getString("group");
        OffsetsState state = stored.state();
        JsonObject values = json.getJsonObject("changes", new JsonObject());
        return stored.confirmed()
                .thenCompose(
                        before -> store(group, changesIn(values, group, state), stored, metadata))
                .thenCompose(done -> reports.topicsOf(stored, group))
                .thenApply(
                        topics ->
                                new KafkaGroupSettings(
                                        state.configsOf(group), List.copyOf(topics)));
    }

    private static JsonObject parse(Buffer entry) {
        try {
            return new JsonObject(entry);
        } catch (DecodeException malformed) {
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST, "expected a JSON object as the entry of KCONFIG");
        }
    }

    private static List<StateRecord> changesIn(
            JsonObject values, String group, OffsetsState state) {
        Map<String, String> stored = state.configsOf(group);
        return values.fieldNames().stream()
                .filter(name -> !Objects.equals(values.getString(name), stored.get(name)))
                .<StateRecord>map(
                        name -> new StateRecord.Config(group, name, values.getString(name)))
                .toList();
    }

    /** A coordinator of 0.2.0 would drop the configs, so the level keeps such nodes out. */
    private static CompletionStage<Void> store(
            String group,
            List<StateRecord> changes,
            StoredOffsets stored,
            MetadataService metadata) {
        if (changes.isEmpty()) {
            return CompletableFuture.completedStage(null);
        }
        if (stored.state().configsOf(group).isEmpty()
                && stored.state().groupsWithConfigs().size() >= GROUPS_MAX) {
            throw new RefusedException(
                    ErrorCode.AT_LIMIT,
                    "at most %d groups in one partition of the offsets topic can have configs; delete the configs of unused groups"
                            .formatted(GROUPS_MAX));
        }
        return Upgrades.require(metadata, FeatureLevel.RECOVERY)
                .thenCompose(
                        outcome -> {
                            if (!outcome.isApplied()) {
                                throw new RefusedException(
                                        Refusals.ofNewFeature(
                                                outcome, "it is safe to repeat the request"));
                            }
                            return stored.write(changes);
                        });
    }
}
