package io.walrus.node.adapter.verb;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.operation.kafkagroup.CommittedOffset;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.plane.KafkaGroupCodecs;
import io.walrus.node.plane.KafkaGroupList;
import io.walrus.node.plane.KafkaGroupStatus;
import io.walrus.node.plane.ReplyCodec;
import io.walrus.node.routing.Answer;
import io.walrus.node.routing.RequestForwarder;
import io.walrus.node.routing.RoutedRequest;
import io.walrus.node.segment.Refusals;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.KafkaCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Answers the requests about Kafka groups. COMMITS and KREADERS ask the coordinator of each
 * partition of the offsets topic. Such a request has the number of that partition plus one as the
 * group id of its {@link PinnedCommand}.
 */
final class CommitHandlers {

    private final RequestForwarder forwarder;
    private final MetadataService metadata;
    private final CommittedOffsets offsets;
    private final Consumer<RoutedRequest> handlers;

    /**
     * @param handlers runs a request, and retries it while it has no leader
     */
    CommitHandlers(
            RequestForwarder forwarder,
            MetadataService metadata,
            CommittedOffsets offsets,
            Consumer<RoutedRequest> handlers) {
        this.forwarder = forwarder;
        this.metadata = metadata;
        this.offsets = offsets;
        this.handlers = handlers;
    }

    void commits(TopicMetadata topic, RecordCommand.Commits commits, RoutedRequest request) {
        Partition partition = Partition.of(topic.name());
        gather(
                topic,
                request,
                KafkaGroupCodecs.COMMITS,
                index -> offsets.offsetsIn(index, partition).thenApply(CommitHandlers::byGroup));
    }

    private static Map<String, Long> byGroup(List<CommittedOffset> all) {
        return byName(all.stream(), CommittedOffset::group, CommittedOffset::offset);
    }

    void readers(TopicMetadata topic, KafkaCommand.KafkaReaders readers, RoutedRequest request) {
        gather(
                topic,
                request,
                KafkaGroupCodecs.READERS,
                index -> offsets.groupsIn(index).thenApply(all -> readersOf(topic, all)));
    }

    private static Map<String, KafkaGroupStatus> readersOf(
            TopicMetadata topic, List<KafkaGroup> all) {
        return byName(
                all.stream().filter(group -> group.topics().contains(topic.topicName())),
                KafkaGroup::name,
                KafkaGroupStatus::of);
    }

    void groups(TopicMetadata own, RecordCommand.KafkaGroups groups, RoutedRequest request) {
        onCoordinator(
                own,
                request,
                KafkaGroupCodecs.LIST,
                index -> offsets.groupsIn(index).thenApply(CommitHandlers::listOf));
    }

    private static KafkaGroupList listOf(List<KafkaGroup> all) {
        return new KafkaGroupList(all.stream().map(KafkaGroupStatus::of).toList(), 0);
    }

    void group(TopicMetadata own, KafkaCommand.KafkaGroup asked, RoutedRequest request) {
        onCoordinator(
                own,
                request,
                KafkaGroupCodecs.MEMBERS,
                index -> offsets.groupsIn(index).thenApply(all -> find(asked.group(), all)));
    }

    private static Optional<KafkaGroupStatus> find(String name, List<KafkaGroup> all) {
        return all.stream()
                .filter(group -> group.name().equals(name))
                .findFirst()
                .map(KafkaGroupStatus::of);
    }

    void configs(TopicMetadata own, KafkaCommand.KafkaConfigs configs, RoutedRequest request) {
        if (KafkaGroupSettings.asksForList(configs)) {
            onCoordinator(
                    own,
                    request,
                    KafkaGroupCodecs.CONFIGURED,
                    index -> offsets.stored(index).thenCompose(KafkaGroupSettings::list));
        } else {
            onCoordinator(
                    own,
                    request,
                    KafkaGroupCodecs.CONFIGS,
                    index -> offsets.stored(index).thenCompose(stored -> apply(configs, stored)));
        }
    }

    private CompletionStage<KafkaGroupSettings> apply(
            KafkaCommand.KafkaConfigs configs, StoredOffsets stored) {
        return KafkaGroupSettings.apply(configs, stored, offsets.reports(), metadata);
    }

    /**
     * @param here returns the groups in one partition of the offsets topic, on its coordinator
     */
    private <V> void gather(
            TopicMetadata topic,
            RoutedRequest request,
            ReplyCodec<Map<String, V>> codec,
            IntFunction<CompletionStage<Map<String, V>>> here) {
        long part = request.pin().groupId();
        if (part > CommittedOffsets.PARTITIONS) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    "expected a group id of at most %d with %s, got %d; use 0"
                                            .formatted(
                                                    CommittedOffsets.PARTITIONS,
                                                    request.command().verb(),
                                                    part)));
        } else if (part > 0) {
            CommittedOffsets.partition(metadata.view(), (int) part - 1)
                    .ifPresentOrElse(
                            own -> onCoordinator(own, request, codec, here),
                            () -> forwarder.refuse(request, CommittedOffsets.unknownTopic()));
        } else if (hasOffsetsTopic()) {
            askAll(topic, request, codec);
        } else {
            // Another node may just have created the topic and acknowledged a commit.
            Future.fromCompletionStage(Refusals.caughtUp(metadata))
                    .onComplete(
                            caughtUp -> {
                                if (hasOffsetsTopic()) {
                                    askAll(topic, request, codec);
                                } else {
                                    forwarder.complete(
                                            request,
                                            codec,
                                            caughtUp.succeeded()
                                                    ? Future.succeededFuture(Map.of())
                                                    : Future.failedFuture(caughtUp.cause()));
                                }
                            });
        }
    }

    private <T> void onCoordinator(
            TopicMetadata own,
            RoutedRequest request,
            ReplyCodec<T> codec,
            IntFunction<CompletionStage<T>> here) {
        if (own.kind() != TopicKind.KAFKA_OFFSETS) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    "expected a partition of %s, got %s"
                                            .formatted(OffsetsTopic.NAME, own.name())));
            return;
        }
        forwarder.toLeader(
                request,
                own,
                () ->
                        forwarder.complete(
                                request,
                                codec,
                                Future.fromCompletionStage(here.apply(own.partition()))));
    }

    private boolean hasOffsetsTopic() {
        return CommittedOffsets.partition(metadata.view(), 0).isPresent();
    }

    /** Fails if any coordinator does, since retention relies on a complete answer. */
    private <V> void askAll(
            TopicMetadata topic, RoutedRequest request, ReplyCodec<Map<String, V>> codec) {
        var parts = new ArrayList<Future<Map<String, V>>>();
        for (int part = 1; part <= CommittedOffsets.PARTITIONS; part++) {
            Promise<Map<String, V>> groups = Promise.promise();
            parts.add(groups.future());
            handlers.accept(
                    new RoutedRequest(
                            new PinnedCommand(topic.id(), part, request.command()),
                            false,
                            request.deadlineNanos(),
                            request.isConnected(),
                            Answer.to(groups, codec)));
        }
        request.answer().completeWith(codec, Future.join(parts).map(all -> merge(parts)));
    }

    private static <V> Map<String, V> merge(List<Future<Map<String, V>>> succeeded) {
        var groups = new TreeMap<String, V>();
        succeeded.forEach(part -> groups.putAll(part.result()));
        return groups;
    }

    private static <T, V> Map<String, V> byName(
            Stream<T> groups, Function<T, String> name, Function<T, V> value) {
        return groups.collect(Collectors.toMap(name, value, (first, last) -> last, TreeMap::new));
    }
}
