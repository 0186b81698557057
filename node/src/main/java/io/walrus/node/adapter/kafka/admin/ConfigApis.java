package io.walrus.node.adapter.kafka.admin;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LIST;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.PartitionCommand;
import io.walrus.metadata.RetentionRule;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.adapter.spi.KafkaOptions;
import io.walrus.node.operation.topic.SettingsChange;
import io.walrus.protocol.internal.TopicOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.requests.ApiError;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.jspecify.annotations.Nullable;

/** Answers DescribeConfigs, IncrementalAlterConfigs, and AlterConfigs, which it has replaced. */
final class ConfigApis {

    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte APPEND = 2;
    private static final byte SUBTRACT = 3;

    /** Kafka's reassignment tool deletes these from every broker when it has finished. */
    private static final Set<String> BROKER_THROTTLES =
            Set.of(
                    "leader.replication.throttled.rate",
                    "follower.replication.throttled.rate",
                    "replica.alter.log.dirs.io.max.bytes.per.second");

    private record Edit(String name, byte operation, @Nullable String value) {}

    /**
     * @param replacesAll whether the configs that are not edited return to their defaults
     */
    private record Change(byte type, String name, List<Edit> edits, boolean replacesAll) {}

    private record Outcome(Change change, ApiError error) {}

    private final KafkaServices services;
    private final TopicConfigs configs;

    ConfigApis(KafkaServices services, TopicConfigs configs) {
        this.services = services;
        this.configs = configs;
    }

    CompletionStage<DescribeConfigsResponseData> describe(KafkaRequest request) {
        DescribeConfigsRequestData data = request.data(DescribeConfigsRequestData.class);
        var calls = new ClusterCalls(services, request);
        return RequestParts.eachDistinct(
                        calls.currentView(),
                        data.resources().stream().distinct().toList(),
                        resource -> resource,
                        (view, resource) ->
                                valuesOf(calls, view, resource)
                                        .thenApply(values -> resultOf(resource, values, data)),
                        ConfigApis::resultOf)
                .thenApply(new DescribeConfigsResponseData()::setResults);
    }

    private CompletionStage<List<ConfigValue>> valuesOf(
            ClusterCalls calls, ClusterMetadata view, DescribeConfigsResource resource) {
        String name = resource.resourceName();
        if (belongsToCluster(resource.resourceType())) {
            calls.rights().requireOnCluster(Operation.DESCRIBE_CONFIGS);
        }
        return switch (ConfigResource.Type.forId(resource.resourceType())) {
            case TOPIC ->
                    CompletableFuture.completedStage(
                            ofTopic(view, calls.topicFor(Operation.DESCRIBE_CONFIGS, view, name)));
            case BROKER -> CompletableFuture.completedStage(ofBroker(view, name));
            case GROUP ->
                    calls.groupConfigs()
                            .describe(view, name)
                            .thenApply(
                                    values -> values.stream().map(ConfigValue::ofGroup).toList());
            default ->
                    throw new InvalidRequestException(
                            "Walrus has configs only for topics, brokers and groups");
        };
    }

    private static DescribeConfigsResult resultOf(
            DescribeConfigsResource resource,
            List<ConfigValue> values,
            DescribeConfigsRequestData data) {
        List<String> keys = resource.configurationKeys();
        DescribeConfigsResult result = resultOf(resource, ApiError.NONE);
        for (ConfigValue value : values) {
            if (keys == null || keys.isEmpty() || keys.contains(value.name())) {
                result.configs()
                        .add(value.toResult(data.includeSynonyms(), data.includeDocumentation()));
            }
        }
        return result;
    }

    private static DescribeConfigsResult resultOf(
            DescribeConfigsResource resource, ApiError error) {
        return new DescribeConfigsResult()
                .setResourceType(resource.resourceType())
                .setResourceName(resource.resourceName())
                .setErrorCode(error.error().code())
                .setErrorMessage(error.message());
    }

    private List<ConfigValue> ofTopic(ClusterMetadata view, TopicMetadata topic) {
        return configs.describe(
                TopicConfigs.setOn(topic), view.retentionOf(topic), view.replicasOf(topic));
    }

    /** An empty name asks for the dynamic defaults of all brokers, of which there are none. */
    private List<ConfigValue> ofBroker(ClusterMetadata view, String name) {
        int id = services.nodeId();
        if (name.isEmpty()) {
            return List.of();
        }
        if (!name.equals(Integer.toString(id))) {
            throw new InvalidRequestException(
                    "this is broker " + id + "; ask each broker for its own configs");
        }
        KafkaOptions options = services.options();
        RetentionRule rule = view.retention();
        int replicas = view.replicasOf(0);
        var values =
                new ArrayList<>(
                        List.of(
                                fixed(
                                        "auto.create.topics.enable",
                                        BOOLEAN,
                                        options.createsTopics()),
                                fixed("broker.id", INT, id),
                                fixed("compression.type", STRING, "producer"),
                                fixed(
                                        "connections.max.idle.ms",
                                        LONG,
                                        TopicConfigs.configOf(options.connections().idleMillis())),
                                fixed("default.replication.factor", INT, replicas),
                                fixed("delete.topic.enable", BOOLEAN, true),
                                fixed("log.cleaner.enable", BOOLEAN, true),
                                fixed(
                                        "log.cleanup.policy",
                                        LIST,
                                        TopicOption.CLEANUP_POLICY.byDefault()),
                                fixed(
                                        "log.message.timestamp.after.max.ms",
                                        LONG,
                                        TopicOption.TIMESTAMP_AFTER_MILLIS_MAX.byDefault()),
                                fixed(
                                        "log.message.timestamp.before.max.ms",
                                        LONG,
                                        TopicOption.TIMESTAMP_BEFORE_MILLIS_MAX.byDefault()),
                                fixed(
                                        "log.message.timestamp.type",
                                        STRING,
                                        TopicOption.TIMESTAMP_TYPE.byDefault()),
                                fixed(
                                        "log.retention.bytes",
                                        LONG,
                                        TopicConfigs.configOf(rule.bytes())),
                                fixed(
                                        "log.retention.ms",
                                        LONG,
                                        TopicConfigs.configOf(rule.ageMillis())),
                                fixed(
                                        "log.segment.bytes",
                                        INT,
                                        Math.min(options.segmentBytesMax(), Integer.MAX_VALUE)),
                                fixed(
                                        "max.connections",
                                        INT,
                                        options.connections().connectionsMax()),
                                fixed("message.max.bytes", INT, options.messageBytesDefault()),
                                fixed("min.insync.replicas", INT, replicas / 2 + 1),
                                fixed("node.id", INT, id),
                                fixed("num.partitions", INT, options.partitions())));
        String zone = view.traitsOf(id).zone();
        if (!zone.isEmpty()) {
            values.add(fixed("broker.rack", STRING, zone));
        }
        return Collections.unmodifiableList(values);
    }

    private static ConfigValue fixed(String name, ConfigDef.Type type, Object value) {
        return new ConfigValue(
                name,
                value.toString(),
                ConfigSource.STATIC_BROKER_CONFIG,
                type,
                "Derived from the options of the node and of its cluster.");
    }

    CompletionStage<IncrementalAlterConfigsResponseData> alterIncrementally(KafkaRequest request) {
        var data = request.data(IncrementalAlterConfigsRequestData.class);
        List<Change> changes = new ArrayList<>();
        for (var resource : data.resources()) {
            var edits = new ArrayList<Edit>();
            for (var edit : resource.configs()) {
                edits.add(new Edit(edit.name(), edit.configOperation(), edit.value()));
            }
            changes.add(new Change(resource.resourceType(), resource.resourceName(), edits, false));
        }
        return alter(request, changes, data.validateOnly())
                .thenApply(
                        outcomes -> outcomes.stream().map(ConfigApis::incrementalResult).toList())
                .thenApply(new IncrementalAlterConfigsResponseData()::setResponses);
    }

    private static IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse
            incrementalResult(Outcome outcome) {
        return new IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse()
                .setResourceType(outcome.change().type())
                .setResourceName(outcome.change().name())
                .setErrorCode(outcome.error().error().code())
                .setErrorMessage(outcome.error().message());
    }

    CompletionStage<AlterConfigsResponseData> replace(KafkaRequest request) {
        var data = request.data(AlterConfigsRequestData.class);
        List<Change> changes = new ArrayList<>();
        for (var resource : data.resources()) {
            List<Edit> edits =
                    resource.configs().stream()
                            .map(edit -> new Edit(edit.name(), SET, edit.value()))
                            .toList();
            changes.add(new Change(resource.resourceType(), resource.resourceName(), edits, true));
        }
        return alter(request, changes, data.validateOnly())
                .thenApply(outcomes -> outcomes.stream().map(ConfigApis::replaceResult).toList())
                .thenApply(new AlterConfigsResponseData()::setResponses);
    }

    private static AlterConfigsResponseData.AlterConfigsResourceResponse replaceResult(
            Outcome outcome) {
        return new AlterConfigsResponseData.AlterConfigsResourceResponse()
                .setResourceType(outcome.change().type())
                .setResourceName(outcome.change().name())
                .setErrorCode(outcome.error().error().code())
                .setErrorMessage(outcome.error().message());
    }

    private CompletionStage<List<Outcome>> alter(
            KafkaRequest request, List<Change> changes, boolean validatesOnly) {
        var calls = new ClusterCalls(services, request);
        return RequestParts.eachDistinct(
                calls.currentView(),
                changes,
                change -> Map.entry(change.type(), change.name()),
                (view, change) -> {
                    if (change.edits().stream().map(Edit::name).distinct().count()
                            < change.edits().size()) {
                        throw new InvalidRequestException(
                                "a request must not change a config twice");
                    }
                    if (change.type() == ConfigResource.Type.GROUP.id()) {
                        return alterGroup(calls, view, change, validatesOnly)
                                .thenApply(done -> new Outcome(change, ApiError.NONE));
                    }
                    List<MetadataCommand> commands = commandsFor(calls, view, change);
                    if (!validatesOnly) {
                        services.plane().warnings().log(view, commands);
                    }
                    CompletionStage<?> applied = CompletableFuture.completedStage(null);
                    for (MetadataCommand command :
                            validatesOnly ? List.<MetadataCommand>of() : commands) {
                        applied =
                                applied.thenCompose(before -> calls.propose(command))
                                        .thenRun(() -> warnAbout(view, command));
                    }
                    return applied.thenApply(all -> new Outcome(change, ApiError.NONE));
                },
                Outcome::new);
    }

    private static CompletionStage<?> alterGroup(
            ClusterCalls calls, ClusterMetadata view, Change change, boolean validatesOnly) {
        Map<String, String> set = new TreeMap<>();
        Set<String> deleted = new HashSet<>();
        for (Edit edit : change.edits()) {
            switch (edit.operation()) {
                case SET -> set.put(edit.name(), TopicConfigs.required(edit.name(), edit.value()));
                case DELETE -> deleted.add(edit.name());
                default ->
                        throw new InvalidConfigurationException(
                                "no group config is a list, so %s can only be set or deleted"
                                        .formatted(edit.name()));
            }
        }
        return calls.groupConfigs()
                .alter(
                        view,
                        change.name(),
                        set,
                        name -> change.replacesAll() || deleted.contains(name),
                        validatesOnly);
    }

    private void warnAbout(ClusterMetadata view, MetadataCommand applied) {
        if (applied instanceof PartitionCommand.ChangeSettings change) {
            TopicMetadata topic = view.topic(change.topic()).orElseThrow();
            configs.warnAbout(view, topic.name(), change.set(), view.replicasOf(topic));
        }
    }

    private List<MetadataCommand> commandsFor(
            ClusterCalls calls, ClusterMetadata view, Change change) {
        if (belongsToCluster(change.type()) && !calls.rights().isToken()) {
            calls.rights().requireOnCluster(Operation.ALTER_CONFIGS);
        }
        if (onlyClearsThrottles(change)) {
            return List.of();
        }
        if (change.type() != ConfigResource.Type.TOPIC.id()) {
            throw new InvalidRequestException(
                    "only the configs of topics and groups can be changed; a broker's are options of 'walrus node'");
        }
        TopicMetadata topic = calls.topicFor(Operation.ALTER_CONFIGS, view, change.name());
        SortedMap<String, String> edited =
                change.replacesAll() ? new TreeMap<>() : TopicConfigs.setOn(topic);
        Set<String> names = new HashSet<>();
        for (Edit edit : change.edits()) {
            names.add(edit.name());
            apply(edit, edited);
        }
        SortedMap<String, String> set = configs.checked(edited);
        Set<String> touched = change.replacesAll() ? TopicConfigs.setOn(topic).keySet() : names;
        boolean resetsLimit =
                Stream.of(TopicConfigs.RETENTION_MS, TopicConfigs.RETENTION_BYTES)
                        .anyMatch(name -> touched.contains(name) && !set.containsKey(name));
        Optional<RetentionRule> rule =
                change.replacesAll() || !Collections.disjoint(names, TopicConfigs.OF_RETENTION)
                        ? TopicConfigs.ruleAfterChange(view, topic, set, resetsLimit)
                        : topic.retention();
        return TopicConfigs.valid(() -> SettingsChange.replacing(view, topic, set, rule));
    }

    private static boolean onlyClearsThrottles(Change change) {
        return change.type() == ConfigResource.Type.BROKER.id()
                && !change.edits().isEmpty()
                && change.edits().stream().allMatch(edit -> edit.operation() == DELETE)
                && change.edits().stream().map(Edit::name).allMatch(BROKER_THROTTLES::contains);
    }

    private void apply(Edit edit, Map<String, String> edited) {
        String name = edit.name();
        switch (edit.operation()) {
            case SET -> edited.put(name, TopicConfigs.required(name, edit.value()));
            case DELETE -> edited.remove(name);
            case APPEND, SUBTRACT -> {
                Set<String> items = new LinkedHashSet<>(configs.itemsOf(name, edited));
                List<String> given = TopicConfigs.items(TopicConfigs.required(name, edit.value()));
                given.forEach(edit.operation() == APPEND ? items::add : items::remove);
                edited.put(name, String.join(",", items));
            }
            default ->
                    throw new InvalidRequestException(
                            "got the unknown config operation " + edit.operation());
        }
    }

    private static boolean belongsToCluster(byte type) {
        return switch (ConfigResource.Type.forId(type)) {
            case BROKER, BROKER_LOGGER, CLIENT_METRICS -> true;
            default -> false;
        };
    }
}
