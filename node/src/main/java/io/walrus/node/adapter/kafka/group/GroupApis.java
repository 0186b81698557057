package io.walrus.node.adapter.kafka.group;

import io.walrus.node.adapter.kafka.api.KafkaApi;
import io.walrus.node.adapter.kafka.api.KafkaServices;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import io.walrus.node.operation.kafkagroup.CommittedOffsets;
import io.walrus.node.storage.format.StoredTopic;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs of consumer groups and share groups. There is one instance per node. */
public final class GroupApis implements AutoCloseable {

    private final Coordinators coordinators;
    private final List<KafkaApi> apis;

    public GroupApis(KafkaServices services) {
        this.coordinators =
                new Coordinators(
                        services.plane().committedOffsets(),
                        services.metadata(),
                        services.topics(),
                        services.scheduler(),
                        services.plane().waiters(),
                        services.plane().clock(),
                        services.plane().failingRequests(),
                        services.groupThread(),
                        new Shard.Settings(
                                services.memory()::kafkaCoordinator,
                                services.options().rebalanceDelayMillis()));
        services.plane().limits().watch(coordinators::measure);
        var finder = new CoordinatorFinder(services);
        var members = new MemberApis(coordinators);
        var offsets = new OffsetApis(coordinators, services.metadata(), services.topics());
        var admin = new GroupAdminApis(coordinators);
        var shareAdmin = new ShareAdminApis(services, coordinators, admin);
        var shareOffsets = new ShareOffsetApis(services, coordinators);
        this.apis =
                List.of(
                        KafkaApi.of(ApiKeys.FIND_COORDINATOR, 0, 6, finder::find),
                        KafkaApi.of(ApiKeys.JOIN_GROUP, 0, 9, members::join),
                        KafkaApi.of(ApiKeys.SYNC_GROUP, 0, 5, members::sync),
                        KafkaApi.of(ApiKeys.HEARTBEAT, 0, 4, members::heartbeat),
                        KafkaApi.of(ApiKeys.LEAVE_GROUP, 0, 5, members::leave),
                        KafkaApi.of(
                                ApiKeys.CONSUMER_GROUP_HEARTBEAT, 0, 1, members::consumerHeartbeat),
                        KafkaApi.of(ApiKeys.OFFSET_COMMIT, 2, 10, offsets::commit),
                        KafkaApi.of(
                                ApiKeys.TXN_OFFSET_COMMIT,
                                0,
                                5,
                                new TransactionalCommits(coordinators, offsets, services.metadata())
                                        ::commit),
                        KafkaApi.query(ApiKeys.OFFSET_FETCH, 1, 10, offsets::fetch),
                        KafkaApi.of(ApiKeys.OFFSET_DELETE, 0, 0, offsets::delete),
                        KafkaApi.query(ApiKeys.LIST_GROUPS, 0, 5, shareAdmin::list),
                        KafkaApi.query(ApiKeys.DESCRIBE_GROUPS, 0, 6, admin::describeClassic),
                        KafkaApi.query(
                                ApiKeys.CONSUMER_GROUP_DESCRIBE, 0, 1, admin::describeConsumer),
                        KafkaApi.of(ApiKeys.DELETE_GROUPS, 0, 2, shareAdmin::delete),
                        KafkaApi.of(
                                ApiKeys.SHARE_GROUP_HEARTBEAT,
                                1,
                                1,
                                new ShareHeartbeats(services, coordinators)::heartbeat),
                        KafkaApi.query(ApiKeys.SHARE_GROUP_DESCRIBE, 1, 1, shareAdmin::describe),
                        KafkaApi.query(
                                ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS, 0, 1, shareOffsets::describe),
                        KafkaApi.of(ApiKeys.ALTER_SHARE_GROUP_OFFSETS, 0, 0, shareOffsets::alter),
                        KafkaApi.of(
                                ApiKeys.DELETE_SHARE_GROUP_OFFSETS, 0, 0, shareOffsets::delete));
    }

    public List<KafkaApi> apis() {
        return apis;
    }

    /** Returns the partition that stores a group's offsets, and creates it if necessary. */
    public static CompletionStage<StoredTopic> offsetsPartitionOf(
            KafkaServices services, String group) {
        Supplier<Optional<StoredTopic>> known =
                () ->
                        CoordinatorTopic.KAFKA_OFFSETS
                                .partition(
                                        services.metadata().view(), CoordinatorTopic.indexOf(group))
                                .map(StoredTopic::of);
        Supplier<CompletionStage<StoredTopic>> create =
                () ->
                        CoordinatorFinder.createTopic(services)
                                .thenApply(
                                        created ->
                                                known.get()
                                                        .orElseThrow(
                                                                CommittedOffsets::unknownTopic));
        return known.get().map(CompletableFuture::completedStage).orElseGet(create);
    }

    /** Fails the requests that are waiting. Blocks briefly. */
    @Override
    public void close() {
        coordinators.close();
    }
}
