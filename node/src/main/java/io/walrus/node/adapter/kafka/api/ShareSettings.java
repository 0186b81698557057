package io.walrus.node.adapter.kafka.api;

import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Shares;
import io.walrus.protocol.GroupCommand;
import io.walrus.protocol.TopicName;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.errors.InvalidGroupIdException;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.jspecify.annotations.Nullable;

/**
 * The {@code share.*} configs of a group, with Kafka's defaults.
 *
 * @param heldMax the number of records that one consumer may hold in one partition
 * @param deliveriesMax empty unless it is set, so that an existing queue keeps its own limit
 * @param start the value of {@code share.auto.offset.reset}
 * @param topics those that any member subscribes to, if they are known
 */
public record ShareSettings(
        int sessionMillis,
        int heartbeatMillis,
        int holdMillis,
        int heldMax,
        boolean mayRenew,
        OptionalInt deliveriesMax,
        String start,
        List<String> topics) {
    public static final ShareSettings DEFAULT = of(Map.of());

    /** Takes configs that were validated when they were stored. */
    public static ShareSettings of(Map<String, String> configs) {
        return of(configs, List.of());
    }

    private static ShareSettings of(Map<String, String> configs, List<String> topics) {
        var parsed = new GroupConfig(configs);
        return new ShareSettings(
                parsed.getInt(GroupConfig.SHARE_SESSION_TIMEOUT_MS_CONFIG),
                parsed.getInt(GroupConfig.SHARE_HEARTBEAT_INTERVAL_MS_CONFIG),
                parsed.getInt(GroupConfig.SHARE_RECORD_LOCK_DURATION_MS_CONFIG),
                parsed.getInt(GroupConfig.SHARE_PARTITION_MAX_RECORD_LOCKS_CONFIG),
                parsed.getBoolean(GroupConfig.SHARE_RENEW_ACKNOWLEDGE_ENABLE_CONFIG),
                parsed.shareDeliveryCountLimit().map(OptionalInt::of).orElse(OptionalInt.empty()),
                parsed.getString(GroupConfig.SHARE_AUTO_OFFSET_RESET_CONFIG),
                topics);
    }

    /** Returns when a hold ends that begins at this time. */
    public long endOfHold(long startNanos) {
        return startNanos + TimeUnit.MILLISECONDS.toNanos(holdMillis);
    }

    /** Asks the group's coordinator. */
    public static CompletionStage<ShareSettings> read(KafkaServices services, String group) {
        return CoordinatorTopic.KAFKA_OFFSETS
                .partition(services.metadata().view(), CoordinatorTopic.indexOf(group))
                .map(
                        own ->
                                services.dataPlane()
                                        .kafkaGroupConfigs(
                                                StoredTopic.of(own),
                                                group,
                                                List.of(),
                                                Shares.EXEMPT)
                                        .thenApply(stored -> of(stored.configs(), stored.topics())))
                .orElseGet(() -> CompletableFuture.completedStage(DEFAULT));
    }

    /**
     * Returns the id of a share group, or throws Kafka's exception unless a work queue can have
     * that name.
     */
    public static String checkedGroup(@Nullable String id) {
        if (id == null
                || !TopicName.isLegalCursor(id)
                || id.length() > GroupCommand.NAME_LENGTH_MAX) {
            throw new InvalidGroupIdException(
                    "a share group is a work queue, so its id must be 1 to %d letters, digits, dots, underscores and hyphens, got '%.100s'; choose another group.id"
                            .formatted(GroupCommand.NAME_LENGTH_MAX, id));
        }
        return id;
    }
}
