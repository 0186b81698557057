package io.walrus.node.adapter.kafka.group;

import io.walrus.internal.CommittedOffset;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.MetadataService;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.adapter.kafka.api.KafkaTransactions;
import io.walrus.node.operation.kafkagroup.OffsetsState;
import io.walrus.node.storage.producer.InTransaction;
import io.walrus.protocol.Partition;
import io.walrus.protocol.TransactionalProducer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitResponse;

/** TxnOffsetCommit, whose offsets stay pending until their transaction ends. */
final class TransactionalCommits {

    /** The first version that needs no AddOffsetsToTxn. */
    private static final int VERSION_THAT_JOINS = 5;

    /** Clients with an older version give up after {@code COORDINATOR_LOAD_IN_PROGRESS}. */
    private static final int VERSION_WITH_LOADING = 2;

    private final Coordinators coordinators;
    private final OffsetApis offsets;
    private final MetadataService metadata;

    TransactionalCommits(Coordinators coordinators, OffsetApis offsets, MetadataService metadata) {
        this.coordinators = coordinators;
        this.offsets = offsets;
        this.metadata = metadata;
    }

    CompletionStage<TxnOffsetCommitResponseData> commit(KafkaRequest request) {
        var data = request.data(TxnOffsetCommitRequestData.class);
        TransactionalProducer producer =
                KafkaTransactions.producerOf(
                        request, data.transactionalId(), data.producerId(), data.producerEpoch());
        if (data.groupId().isEmpty()) {
            throw Errors.INVALID_GROUP_ID.exception();
        }
        // The client may have learned of a new topic or partition from another node.
        CompletionStage<Boolean> known =
                data.topics().stream().allMatch(this::isKnown)
                        ? CompletableFuture.completedStage(true)
                        : metadata.catchUp();
        return known.thenCompose(
                        isUpToDate ->
                                coordinators.run(
                                        request,
                                        Operation.READ,
                                        data.groupId(),
                                        shard -> enlistAndCommit(shard, request, producer)))
                .exceptionally(
                        failure ->
                                TxnOffsetCommitRequest.getErrorResponse(
                                        data, errorOf(failure, request)));
    }

    /** As in Kafka, a request without any usable partition does not open a transaction. */
    private CompletionStage<TxnOffsetCommitResponseData> enlistAndCommit(
            Shard shard, KafkaRequest request, TransactionalProducer producer) {
        var refusal = TxnOffsetCommitResponse.newBuilder(false);
        for (var topic : request.data(TxnOffsetCommitRequestData.class).topics()) {
            OffsetApis.Found found =
                    offsets.find(topic.name(), Uuid.ZERO_UUID, request.rights()::mayRead);
            for (TxnOffsetCommitRequestPartition sent : topic.partitions()) {
                Errors error = found.errorOf(sent.partitionIndex());
                if (error == Errors.NONE) {
                    return shard.enlist(producer, request.version() >= VERSION_THAT_JOINS)
                            .thenCompose(enlisted -> commit(shard, request, enlisted));
                }
                refusal.addPartition(Uuid.ZERO_UUID, topic.name(), sent.partitionIndex(), error);
            }
        }
        return CompletableFuture.completedStage(refusal.build().data());
    }

    private static Errors errorOf(Throwable failure, KafkaRequest request) {
        Errors error = Errors.forException(failure);
        return error == Errors.COORDINATOR_LOAD_IN_PROGRESS
                        && request.version() < VERSION_WITH_LOADING
                ? Errors.COORDINATOR_NOT_AVAILABLE
                : KafkaTransactions.abortableIfKnown(request, error);
    }

    private boolean isKnown(TxnOffsetCommitRequestTopic topic) {
        OffsetApis.Found found = offsets.find(topic.name(), Uuid.ZERO_UUID, name -> true);
        return topic.partitions().stream()
                .allMatch(partition -> found.errorOf(partition.partitionIndex()) == Errors.NONE);
    }

    /**
     * The member is checked in the same task that queues its offsets, so no rebalance comes
     * between.
     */
    private CompletionStage<TxnOffsetCommitResponseData> commit(
            Shard shard, KafkaRequest request, InTransaction.Enlisted enlisted) {
        var data = request.data(TxnOffsetCommitRequestData.class);
        requireRights(shard, request, data);
        // For a producer outside any group, Kafka would only create a group that nothing accounts
        // for.
        if (data.generationIdOrMemberEpoch() >= 0 || shard.stored().contains(data.groupId())) {
            // Kafka compares an older epoch with each partition's assignment, by the topic's id.
            for (TxnOffsetCommitRequestTopic topic : data.topics()) {
                topic.setTopicId(offsets.find(topic.name(), Uuid.ZERO_UUID, name -> true).id());
            }
            shard.kafka().commitTransactionalOffset(request.context(), data);
        }
        var response = TxnOffsetCommitResponse.newBuilder(false);
        var accepted = new ArrayList<CommittedOffset>();
        for (TxnOffsetCommitRequestTopic topic : data.topics()) {
            OffsetApis.Found found =
                    offsets.find(topic.name(), Uuid.ZERO_UUID, request.rights()::mayRead);
            for (TxnOffsetCommitRequestPartition sent : topic.partitions()) {
                String text = Objects.requireNonNullElse(sent.committedMetadata(), "");
                Errors error = found.errorOfCommit(sent.partitionIndex(), text);
                response.addPartition(Uuid.ZERO_UUID, topic.name(), sent.partitionIndex(), error);
                if (error == Errors.NONE) {
                    accepted.add(
                            new CommittedOffset(
                                    data.groupId(),
                                    new Partition(topic.name(), sent.partitionIndex()),
                                    found.id().getLeastSignificantBits(),
                                    sent.committedOffset(),
                                    sent.committedLeaderEpoch(),
                                    text,
                                    shard.currentTimeMillis(),
                                    -1));
                }
            }
        }
        return accepted.isEmpty()
                ? CompletableFuture.completedStage(response.build().data())
                : store(shard, request, enlisted, accepted)
                        .thenApply(stored -> response.build().data());
    }

    /**
     * The group may have changed while the transaction was looked up. Kafka also lets a producer
     * commit for a running group without naming a member. If that group has no topics, as in Kafka
     * Connect, a token's offset would lock out the members that may not read its topic.
     */
    private static void requireRights(
            Shard shard, KafkaRequest request, TxnOffsetCommitRequestData data) {
        String group = data.groupId();
        boolean locksMembersOut =
                data.generationIdOrMemberEpoch() < 0
                        && request.rights().isToken()
                        && !request.rights().mayAdministerAll()
                        && shard.topicsOf(group).isEmpty()
                        && GroupDescriptions.hasMembers(shard, request.context(), group);
        if (locksMembersOut || !shard.allows(request.rights(), Operation.READ, group)) {
            throw request.rights().refusalOnGroup(Operation.READ, group);
        }
    }

    /**
     * A pending offset needs memory beside the one that it replaces, so it may use the reserve of
     * existing members.
     */
    private static CompletionStage<Void> store(
            Shard shard,
            KafkaRequest request,
            InTransaction.Enlisted enlisted,
            List<CommittedOffset> pending) {
        long bytes = 0;
        boolean isNew = false;
        for (CommittedOffset one : pending) {
            bytes +=
                    OffsetsState.bytesOfOffset(
                            one.group(), one.partition().topic(), one.metadata());
            isNew |=
                    !OffsetApis.replacesStored(shard, one.group(), one.partition(), one.metadata());
        }
        String group = request.data(TxnOffsetCommitRequestData.class).groupId();
        if (shard.memory().admit(request, group, bytes, isNew).isPresent()) {
            throw Errors.INVALID_COMMIT_OFFSET_SIZE.exception();
        }
        return shard.memory().reserve(group, bytes, shard.storePending(enlisted, pending));
    }
}
