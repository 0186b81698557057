package io.walrus.node.routing;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.MetadataService;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.TopicKind;
import io.walrus.metadata.TopicMetadata;
import io.walrus.node.commit.CommittedOffset;
import io.walrus.node.commit.CommittedOffsets;
import io.walrus.node.commit.GroupSettings;
import io.walrus.node.segment.Refusals;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.IntFunction;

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
                commits,
                request,
                index -> offsets.offsetsIn(index, partition).thenApply(CommitHandlers::toReply));
    }

    void readers(TopicMetadata topic, RecordCommand.KafkaReaders readers, RoutedRequest request) {
        gather(
                topic,
                readers,
                request,
                index ->
                        offsets.groupsIn(index)
                                .thenApply(
                                        groups ->
                                                KafkaGroupReplies.readers(
                                                        groups, topic.topicName())));
    }

    /**
     * @param here returns the groups in one partition of the offsets topic, on its coordinator
     */
    private void gather(
            TopicMetadata topic,
            RecordCommand command,
            RoutedRequest request,
            IntFunction<CompletionStage<Reply>> here) {
        long part = request.pin().groupId();
        if (part > CommittedOffsets.PARTITIONS) {
            request.answer()
                    .accept(
                            new Reply.Err(
                                    ErrorCode.BAD_REQUEST,
                                    "expected a group id of at most %d with %s, got %d; use 0"
                                            .formatted(
                                                    CommittedOffsets.PARTITIONS,
                                                    command.verb(),
                                                    part)));
        } else if (part > 0) {
            askCoordinator((int) part - 1, request, here);
        } else if (hasOffsetsTopic()) {
            askAll(topic, command, request);
        } else {
            // Another node may just have created the topic and acknowledged a commit.
            metadata.catchUp()
                    .thenAccept(
                            isUpToDate -> {
                                if (hasOffsetsTopic()) {
                                    askAll(topic, command, request);
                                } else {
                                    forwarder.answer(
                                            request,
                                            isUpToDate
                                                    ? new Reply.Json("{}")
                                                    : Refusals.unreachable());
                                }
                            });
        }
    }

    void groups(TopicMetadata own, RecordCommand.KafkaGroups groups, RoutedRequest request) {
        onCoordinator(own, request, offsets::groupsIn, KafkaGroupReplies::list);
    }

    void group(TopicMetadata own, RecordCommand.KafkaGroup group, RoutedRequest request) {
        onCoordinator(
                own,
                request,
                offsets::groupsIn,
                groups -> KafkaGroupReplies.describe(groups, group.group()));
    }

    void configs(TopicMetadata own, RecordCommand.KafkaConfigs configs, RoutedRequest request) {
        onCoordinator(
                own,
                request,
                index ->
                        offsets.stored(index)
                                .thenCompose(
                                        stored -> GroupSettings.answer(configs, stored, metadata)),
                reply -> reply);
    }

    private <T> void onCoordinator(
            TopicMetadata own,
            RoutedRequest request,
            IntFunction<CompletionStage<T>> here,
            Function<T, Reply> wording) {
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
                () -> forwarder.answer(request, here.apply(own.partition()), wording));
    }

    private boolean hasOffsetsTopic() {
        return CommittedOffsets.partition(metadata.view(), 0).isPresent();
    }

    private void askAll(TopicMetadata topic, RecordCommand command, RoutedRequest request) {
        var replies = new ArrayList<CompletableFuture<Reply>>();
        for (int part = 1; part <= CommittedOffsets.PARTITIONS; part++) {
            var reply = new CompletableFuture<Reply>();
            replies.add(reply);
            handlers.accept(
                    new RoutedRequest(
                            new PinnedCommand(topic.id(), part, command),
                            false,
                            request.deadlineNanos(),
                            request.isConnected(),
                            reply::complete));
        }
        CompletableFuture.allOf(replies.toArray(CompletableFuture[]::new))
                .minimalCompletionStage()
                .thenApply(all -> merge(replies.stream().map(CompletableFuture::join).toList()))
                .exceptionally(Refusals::of)
                .thenAccept(request.answer());
    }

    /** Returns the first error if there is one, since retention relies on a complete answer. */
    private static Reply merge(List<Reply> replies) {
        var byGroup = new TreeMap<String, Object>();
        for (Reply reply : replies) {
            if (!(reply instanceof Reply.Json json)) {
                return reply;
            }
            byGroup.putAll(new JsonObject(json.text()).getMap());
        }
        return new Reply.Json(new JsonObject(byGroup).encode());
    }

    private void askCoordinator(
            int index, RoutedRequest request, IntFunction<CompletionStage<Reply>> here) {
        Optional<TopicMetadata> own = CommittedOffsets.partition(metadata.view(), index);
        if (own.isEmpty()) {
            forwarder.answer(request, CommittedOffsets.unknownTopic());
            return;
        }
        forwarder.toLeader(
                request,
                own.get(),
                () -> forwarder.answer(request, here.apply(index), reply -> reply));
    }

    private static Reply toReply(List<CommittedOffset> offsets) {
        var byGroup = new JsonObject();
        offsets.forEach(offset -> byGroup.put(offset.group(), offset.offset()));
        return new Reply.Json(byGroup.encode());
    }
}
