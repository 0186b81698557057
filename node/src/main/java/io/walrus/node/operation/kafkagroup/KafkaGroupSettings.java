package io.walrus.node.operation.kafkagroup;

import io.walrus.internal.KafkaGroupRecord;
import io.walrus.metadata.FeatureLevel;
import io.walrus.metadata.MetadataService;
import io.walrus.node.operation.upgrade.Upgrades;
import io.walrus.node.segment.Refusals;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Shares;
import io.walrus.protocol.ErrorCode;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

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

    /** New values for some configs of a group. A null value deletes its config. */
    public record Change(String group, Map<String, @Nullable String> values, String user) {

        public static Change of(String group, List<KafkaGroupRecord.Config> configs, String user) {
            var values = new LinkedHashMap<String, @Nullable String>();
            configs.forEach(config -> values.put(config.name(), config.value()));
            return new Change(group, values, user);
        }
    }

    /** Returns the groups that have configs, on the coordinator. */
    public static CompletionStage<List<String>> list(StoredOffsets stored) {
        return stored.confirmed().thenApply(done -> stored.state().groupsWithConfigs());
    }

    /** Answers on the coordinator, once the changes and all earlier ones are stored. */
    public static CompletionStage<KafkaGroupSettings> apply(
            Change change,
            StoredOffsets stored,
            KafkaGroupReports reports,
            MetadataService metadata) {
        String group = change.group();
        OffsetsState state = stored.state();

        return stored.confirmed()
                .thenCompose(
                        before ->
                                store(
                                        group,
                                        stored.chargedFor(group, change.user()),
                                        changesIn(change.values(), group, state),
                                        stored,
                                        metadata))
                .thenCompose(done -> reports.topicsOf(stored, group))
                .thenApply(
                        topics ->
                                new KafkaGroupSettings(
                                        state.configsOf(group), List.copyOf(topics)));
    }

    private static List<KafkaGroupRecord> changesIn(
            Map<String, @Nullable String> values, String group, OffsetsState state) {
        Map<String, String> stored = state.configsOf(group);
        return values.keySet().stream()
                .filter(name -> !Objects.equals(values.get(name), stored.get(name)))
                .<KafkaGroupRecord>map(
                        name -> new KafkaGroupRecord.Config(group, name, values.get(name)))
                .toList();
    }

    /** A coordinator of 0.2.0 would drop the configs, so the level keeps such nodes out. */
    private static CompletionStage<Void> store(
            String group,
            String user,
            List<KafkaGroupRecord> changes,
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
        requireShare(group, user, stored.state());
        return Upgrades.require(metadata, FeatureLevel.RECOVERY)
                .thenCompose(
                        outcome -> {
                            if (!outcome.isApplied()) {
                                throw new RefusedException(
                                        Refusals.ofNewFeature(
                                                outcome, "it is safe to repeat the request"));
                            }
                            stored.recordCreator(group, user);
                            return stored.write(changes);
                        });
    }

    private static void requireShare(String group, String user, OffsetsState state) {
        List<String> configured = state.groupsWithConfigs();
        long held = configured.stream().map(state::creatorOf).filter(user::equals).count();
        Optional<String> excess =
                Shares.refusal(
                        Limit.KAFKA_GROUP_CONFIGS,
                        user,
                        held + 1,
                        GROUPS_MAX - configured.size() - 1L);
        if (excess.isPresent() && !configured.contains(group)) {
            throw new RefusedException(ErrorCode.AT_LIMIT, excess.get());
        }
    }
}
