package io.walrus.node.adapter.kafka.group;

import io.walrus.internal.KafkaGroupRecord;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaRights;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.kafka.api.ShareSettings;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.operation.kafkagroup.OffsetsState;
import io.walrus.node.operation.plane.DataPlane;
import io.walrus.node.segment.Reason;
import io.walrus.node.segment.Refusals;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.task.Stages;
import io.walrus.protocol.Reply;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.coordinator.group.GroupConfig;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.modern.share.ShareGroupConfig;

/**
 * Reads and changes the configs of groups for one request. As in Kafka, a group need not exist to
 * have configs, and they stay when it is deleted. Failures are Kafka's exceptions.
 *
 * <p>The configs are stored and backed up with the committed offsets, for at most 2,000 groups in
 * each partition of the offsets topic.
 */
public final class GroupConfigs {

    /** The others belong to streams groups, or name the dead-letter topic of a share group. */
    private static final List<String> NAMES =
            GroupConfig.configNames().stream()
                    .filter(name -> name.startsWith("consumer.") || isForShareGroups(name))
                    .sorted()
                    .toList();

    private static final ShareGroupConfig SHARE_GROUPS = ShareGroupConfig.fromProps(Map.of());

    /** A work queue delivers only committed records. */
    private static final String ISOLATION = "read_committed";

    /** A config and its value for one group. */
    public record Value(ConfigDef.ConfigKey key, String value, boolean isSet) {}

    /** Retries a call during a failover, and fails with Kafka's exception if it is refused. */
    public interface Cluster {
        <T> CompletionStage<T> call(Function<DataPlane, CompletionStage<T>> attempt);
    }

    private final KafkaServices services;
    private final KafkaRequest request;
    private final KafkaRights rights;
    private final Cluster cluster;

    public GroupConfigs(KafkaServices services, KafkaRequest request, Cluster cluster) {
        this.services = services;
        this.request = request;
        this.rights = request.rights();
        this.cluster = cluster;
    }

    /** Returns every config of a group, including those that have their defaults. */
    public CompletionStage<List<Value>> describe(ClusterMetadata view, String group) {
        require(Operation.DESCRIBE_CONFIGS, group, List.of());
        return read(view, group, Operation.DESCRIBE_CONFIGS)
                .thenApply(set -> NAMES.stream().map(name -> valueOf(name, set)).toList());
    }

    private static Value valueOf(String name, Map<String, String> set) {
        ConfigDef.ConfigKey key = keyOf(GroupConfig.CONFIG_DEF, name);
        return new Value(
                key,
                set.getOrDefault(
                        name,
                        name.equals(GroupConfig.SHARE_ISOLATION_LEVEL_CONFIG)
                                ? ISOLATION
                                : String.valueOf(key.defaultValue)),
                set.containsKey(name));
    }

    private static boolean isForShareGroups(String name) {
        return name.startsWith("share.");
    }

    /**
     * Sets some configs of a group, and returns those that {@code isReset} accepts to their
     * defaults. Either all changes are stored or none is.
     */
    public CompletionStage<?> alter(
            ClusterMetadata view,
            String group,
            Map<String, String> set,
            Predicate<String> isReset,
            boolean validatesOnly) {
        require(Operation.ALTER_CONFIGS, group, List.of());
        Map<String, String> values = checked(set);
        List<KafkaGroupRecord.Config> changes =
                NAMES.stream()
                        .filter(isReset.or(values::containsKey))
                        .map(name -> new KafkaGroupRecord.Config(group, name, values.get(name)))
                        .toList();
        return read(view, group, Operation.ALTER_CONFIGS)
                .thenCompose(
                        before -> {
                            requireQueues(view, group, before, changes);
                            return validatesOnly || (before.isEmpty() && values.isEmpty())
                                    ? CompletableFuture.completedStage(null)
                                    : updateQueues(group, before, changes)
                                            .thenCompose(updated -> write(group, changes));
                        });
    }

    /** This comes before the write, because a repeated request must still see the former limit. */
    private CompletionStage<?> updateQueues(
            String group, Map<String, String> before, List<KafkaGroupRecord.Config> changes) {
        var after = new HashMap<>(before);
        changes.forEach(change -> after.compute(change.name(), (name, old) -> change.value()));
        OptionalInt former = ShareSettings.of(before).deliveriesMax();
        OptionalInt next = ShareSettings.of(after).deliveriesMax();
        return former.isEmpty() || former.equals(next)
                ? CompletableFuture.completedStage(null)
                : new ShareQueues(services, request, group).replaceLimit(former.getAsInt(), next);
    }

    /**
     * The share configs reach the group's work queues, so a token needs the right for their topics
     * too.
     */
    private void requireQueues(
            ClusterMetadata view,
            String group,
            Map<String, String> before,
            List<KafkaGroupRecord.Config> changes) {
        if (rights.isToken()
                && changes.stream()
                        .anyMatch(
                                one ->
                                        isForShareGroups(one.name())
                                                && !Objects.equals(
                                                        one.value(), before.get(one.name())))) {
            require(
                    Operation.ALTER_CONFIGS,
                    group,
                    ShareQueues.topicsOf(ShareQueues.partitionsOf(view, group)));
        }
    }

    /** Kafka's limits keep every heartbeat interval below every session timeout. */
    private static Map<String, String> checked(Map<String, String> set) {
        var values = new HashMap<String, String>();
        set.forEach((name, value) -> values.put(name, checked(name, value)));
        return values;
    }

    private static String checked(String name, String value) {
        if (!NAMES.contains(name)) {
            String why =
                    GroupConfig.configNames().contains(name)
                            ? whyUnsupported(name)
                            : "unknown group config " + name;
            throw new InvalidConfigurationException(
                    why + "; the group configs are " + String.join(", ", NAMES));
        }
        try {
            GroupConfig.validate(Map.of(name, value), ShardFactory.CONFIG, SHARE_GROUPS);
        } catch (ConfigException malformed) {
            throw new InvalidConfigurationException(malformed.getMessage(), malformed);
        } catch (InvalidConfigurationException outOfRange) {
            throw new InvalidConfigurationException(
                    "%s must be between %s and %s, got %s"
                            .formatted(name, limitOf(name, "min"), limitOf(name, "max"), value),
                    outOfRange);
        }
        String parsed = String.valueOf(GroupConfig.CONFIG_DEF.parse(Map.of(name, value)).get(name));
        if (name.equals(GroupConfig.SHARE_ISOLATION_LEVEL_CONFIG) && !parsed.equals(ISOLATION)) {
            throw new InvalidConfigurationException(
                    "%s must be %s, because a work queue delivers only committed records, got %s"
                            .formatted(name, ISOLATION, value));
        }
        return parsed;
    }

    private static String whyUnsupported(String name) {
        String reason =
                name.startsWith("errors.deadletterqueue.")
                        ? "a work queue keeps its own dead letters"
                        : "Walrus does not support %s groups"
                                .formatted(name.substring(0, name.indexOf('.')));
        return "%s, so %s would have no effect".formatted(reason, name);
    }

    /** Kafka's own message only names a broker config, which Walrus does not show. */
    private static Object limitOf(String name, String bound) {
        String limit = "group." + name.replaceFirst("\\.", "." + bound + ".");
        boolean isOfQueues = ShareGroupConfig.CONFIG_DEF.names().contains(limit);
        return keyOf(
                        isOfQueues
                                ? ShareGroupConfig.CONFIG_DEF
                                : GroupCoordinatorConfig.CONFIG_DEF,
                        limit)
                .defaultValue;
    }

    private static ConfigDef.ConfigKey keyOf(ConfigDef definitions, String name) {
        return Objects.requireNonNull(definitions.configKeys().get(name), name);
    }

    private CompletionStage<Map<String, String>> read(
            ClusterMetadata view, String group, Operation operation) {
        if (group.isEmpty()) {
            throw new InvalidRequestException("expected the id of a group, got an empty name");
        }
        if (group.length() > Coordinators.GROUP_ID_LENGTH_MAX) {
            throw Coordinators.tooLong(group);
        }
        return CoordinatorTopic.KAFKA_OFFSETS
                .partition(view, CoordinatorTopic.indexOf(group))
                .map(own -> ask(own, group, List.of()))
                .orElseGet(() -> CompletableFuture.completedStage(Optional.empty()))
                .thenApply(
                        found -> {
                            KafkaGroupSettings settings = found.orElse(KafkaGroupSettings.NONE);
                            require(operation, group, settings.topics());
                            return settings.configs();
                        });
    }

    /** A user is refused before the coordinator is asked, and a token once the topics are known. */
    private void require(Operation operation, String group, List<String> topics) {
        if (!rights.mayOnGroup(operation, group, () -> topics)) {
            throw rights.refusalOnGroup(operation, group);
        }
    }

    private CompletionStage<?> write(String group, List<KafkaGroupRecord.Config> changes) {
        return CoordinatorFinder.createTopic(services)
                .thenCompose(
                        created -> {
                            if (created instanceof Reply.Err err) {
                                throw Errors.REQUEST_TIMED_OUT.exception(err.message());
                            }
                            TopicMetadata own =
                                    CoordinatorTopic.KAFKA_OFFSETS
                                            .partition(
                                                    services.metadata().view(),
                                                    CoordinatorTopic.indexOf(group))
                                            .orElseThrow(Errors.REQUEST_TIMED_OUT::exception);
                            return ask(own, group, changes);
                        })
                .thenApply(stored -> stored.orElseThrow(GroupConfigs::tooOld));
    }

    private static InvalidRequestException tooOld() {
        return new InvalidRequestException(
                "group configs need Walrus 0.3.0, but the group's coordinator runs an earlier release; upgrade every node");
    }

    /** The result is empty if the coordinator runs 0.2.0, which knows no configs. */
    private CompletionStage<Optional<KafkaGroupSettings>> ask(
            TopicMetadata own, String group, List<KafkaGroupRecord.Config> changes) {
        return cluster.call(
                plane ->
                        plane.kafkaGroupConfigs(
                                        StoredTopic.of(own), group, changes, rights.chargedUser())
                                .thenApply(Optional::of)
                                .exceptionallyCompose(
                                        Refusals.orElse(Reason.PEER_TOO_OLD, Optional.empty())));
    }

    /** Returns the ids of the groups that have configs, whatever the client's rights are. */
    public CompletionStage<List<String>> list(ClusterMetadata view) {
        List<TopicMetadata> partitions =
                IntStream.range(0, CoordinatorTopic.PARTITIONS)
                        .boxed()
                        .flatMap(
                                index ->
                                        CoordinatorTopic.KAFKA_OFFSETS
                                                .partition(view, index)
                                                .stream())
                        .toList();
        return Stages.each(partitions, this::configuredIn)
                .thenApply(lists -> lists.stream().flatMap(List::stream).toList());
    }

    private CompletionStage<List<String>> configuredIn(TopicMetadata own) {
        return cluster.call(
                plane ->
                        plane.configuredKafkaGroups(StoredTopic.of(own))
                                .exceptionallyCompose(
                                        Refusals.orElse(Reason.PEER_TOO_OLD, List.of())));
    }

    /** Gives Kafka's coordinator the stored configs. Only the coordinator's thread may call. */
    static final class Manager extends GroupConfigManager {

        private final OffsetsState state;
        private final Map<String, Map<String, String>> applied = new HashMap<>();

        Manager(OffsetsState state) {
            super(ShardFactory.CONFIG, SHARE_GROUPS);
            this.state = state;
        }

        @Override
        public Optional<GroupConfig> groupConfig(String group) {
            Map<String, String> stored = state.configsOf(group);
            if (!stored.equals(applied.getOrDefault(group, Map.of()))) {
                var properties = new Properties();
                properties.putAll(stored);
                updateGroupConfig(group, properties);
                applied.compute(group, (id, before) -> stored.isEmpty() ? null : stored);
            }
            return super.groupConfig(group);
        }
    }
}
