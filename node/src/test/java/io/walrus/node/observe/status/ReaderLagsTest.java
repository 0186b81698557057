package io.walrus.node.observe.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import io.walrus.client.OffsetRange;
import io.walrus.internal.CommittedOffset;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.MetadataCommand;
import io.walrus.metadata.NodeMetadata;
import io.walrus.metadata.PartitionCommand;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.health.FakeNodeStatus;
import io.walrus.node.observe.metrics.NodeMetrics;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.segment.Reason;
import io.walrus.protocol.KafkaLag;
import io.walrus.protocol.Partition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * The lag of Kafka consumer groups. Every partition ends at 100, unless its name says otherwise.
 */
final class ReaderLagsTest {

    private final List<CommittedOffset> committed = new ArrayList<>();
    private final List<String> asked = new ArrayList<>();
    private final List<KafkaGroup> groups = new ArrayList<>();
    private final FakeNodeStatus status = new FakeNodeStatus();
    private final NodeMetrics metrics = new NodeMetrics(status, new EventLog(() -> 0));
    private final ReaderLags lags =
            new ReaderLags(
                    status,
                    () -> committed,
                    () -> CompletableFuture.completedFuture(groups),
                    partition -> {
                        asked.add(partition.name());
                        return switch (partition.name()) {
                            case "leaderless@1" ->
                                    CompletableFuture.failedStage(
                                            Reason.NOT_LEADER.refusal("try again"));
                            case "silent" -> new CompletableFuture<OffsetRange>();
                            default -> CompletableFuture.completedStage(new OffsetRange(0, 100));
                        };
                    },
                    (partition, entries, offset) ->
                            CompletableFuture.completedStage(
                                    partition.name().equals("holes") ? 7 : entries.lagAt(offset)));

    @BeforeEach
    void createTopics() {
        apply(new MetadataCommand.FoundCluster("c", 1, 1));
        apply(new MetadataCommand.RegisterNode(new NodeMetadata(1, "h:1", "h", 1, "s", 1), ""));
        create("orders", 3);
        create("leaderless", 2);
        create("silent", 1);
    }

    @Test
    void partitionsAndTopicsWithoutACommitCountInFull() {
        commit("billing", "orders", 0, 100);
        groups.add(new KafkaGroup("billing", "classic", "Stable", "", Set.of("orders"), List.of()));
        groups.add(new KafkaGroup("stuck", "classic", "Stable", "", Set.of("orders"), List.of()));

        assertThat(reports().join())
                .map(KafkaLag::lag)
                .containsExactly(OptionalLong.of(200), OptionalLong.of(300));
        assertThat(new JsonObject(reports().join().get(0).toMap()).encode())
                .contains("{\"partition\":1,\"committed\":-1,\"end\":100,\"lag\":100}");
    }

    @Test
    void lagLeavesOutTheHolesThatACountFinds() {
        create("holes", 1);
        commit("billing", "holes", 0, 90);

        assertThat(reports().join()).map(KafkaLag::lag).containsExactly(OptionalLong.of(7));
    }

    @Test
    void lagIsSummedOverThePartitionsAndNeverNegative() {
        commit("billing", "orders", 2, 500);
        commit("billing", "orders", 1, 70);
        commit("billing", "orders", 0, 90);
        commit("a \"quoted\"\nname", "orders", 0, Long.MIN_VALUE);

        assertThat(series())
                .containsExactlyInAnyOrder(
                        "walrus_kafka_group_lag{group=\"billing\",node=\"1\",topic=\"orders\"} 40.0",
                        "walrus_kafka_group_partition_lag_max{group=\"billing\",node=\"1\",topic=\"orders\"} 30.0",
                        "walrus_kafka_group_lag{group=\"a \\\"quoted\\\"\\nname\",node=\"1\",topic=\"orders\"} 300.0",
                        "walrus_kafka_group_partition_lag_max{group=\"a \\\"quoted\\\"\\nname\",node=\"1\",topic=\"orders\"} 100.0");
        assertThat(asked).containsExactlyInAnyOrder("orders", "orders@1", "orders@2");
        committed.clear();
        assertThat(series()).isEmpty();
    }

    @Test
    void partialLagIsInTheReportButNotInTheMetrics() {
        commit("billing", "leaderless", 1, 5);
        commit("billing", "leaderless", 0, 90);

        assertThat(new JsonObject(reports().join().get(0).toMap()))
                .hasToString(
                        "{\"group\":\"billing\",\"topic\":\"leaderless\",\"offsets\":[{\"partition\":0,\"committed\":90,\"end\":100,\"lag\":10},{\"partition\":1,\"committed\":5}]}");
        assertThat(series()).isEmpty();
    }

    @Test
    void leaderThatNeverAnswersIsAskedOnceAndHoldsUpNoReport() {
        commit("billing", "orders", 0, 90);
        commit("billing", "silent", 0, 90);

        CompletableFuture<List<KafkaLag>> first = reports();
        CompletableFuture<List<KafkaLag>> second = reports();

        assertThat(first.join())
                .map(KafkaLag::lag)
                .containsExactly(OptionalLong.of(210), OptionalLong.empty());
        assertThat(second.join()).isEqualTo(first.join());
        assertThat(asked).containsOnlyOnce("silent");
    }

    @Test
    void groupsAndOffsetsAreLimited() {
        create("wide", ReaderLags.PARTITIONS_MAX);
        commit("b wide", "wide", 0, 0);
        commit("a", "orders", 0, 0);
        for (int i = 0; i < ReaderLags.REPORTS_MAX; i++) {
            commit("c" + i, "orders", 0, 0);
        }

        assertThat(reports().join())
                .map(KafkaLag::group)
                .hasSize(ReaderLags.REPORTS_MAX)
                .startsWith("a", "c0");
    }

    private void create(String topic, int partitions) {
        apply(
                new PartitionCommand.CreatePartitionedTopic(
                        topic,
                        Collections.nCopies(partitions, MetadataCommand.Placement.single(1)),
                        0,
                        Optional.empty(),
                        new TreeMap<>()));
    }

    private void apply(MetadataCommand command) {
        ClusterMetadata.Transition done = status.view.apply(command);
        assertThat(done.outcome().isApplied()).as("%s", done.outcome()).isTrue();
        status.view = done.next();
    }

    private void commit(String group, String topic, int partition, long offset) {
        committed.add(
                new CommittedOffset(
                        group, new Partition(topic, partition), 1, offset, -1, "", 0, -1));
    }

    private CompletableFuture<List<KafkaLag>> reports() {
        return lags.kafkaGroups().toCompletableFuture();
    }

    private List<String> series() {
        return metrics.page(List.of(), List.of(), reports().join())
                .lines()
                .filter(line -> line.startsWith("walrus_kafka_"))
                .toList();
    }
}
