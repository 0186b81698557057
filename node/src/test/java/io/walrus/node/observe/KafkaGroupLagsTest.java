package io.walrus.node.observe;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.node.commit.CommittedOffset;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * The lag of Kafka consumer groups. Every partition ends at 100, unless its name says otherwise.
 */
final class KafkaGroupLagsTest {

    private final List<CommittedOffset> committed = new ArrayList<>();
    private final List<String> asked = new ArrayList<>();
    private final NodeMetrics metrics =
            new NodeMetrics(new FakeNodeStatus(), new EventLog(() -> 0));
    private final KafkaGroupLags lags =
            new KafkaGroupLags(
                    () -> committed,
                    (request, answer) -> {
                        asked.add(request.topic());
                        if (request.topic().equals("leaderless@1")) {
                            answer.accept(new Reply.Err(ErrorCode.NO_LEADER, "try again"));
                        } else if (!request.topic().equals("silent")) {
                            answer.accept(new Reply.Json("{\"start\":0,\"end\":100}"));
                        }
                    });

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
                        "walrus_kafka_group_lag{group=\"a \\\"quoted\\\"\\nname\",node=\"1\",topic=\"orders\"} 100.0",
                        "walrus_kafka_group_partition_lag_max{group=\"a \\\"quoted\\\"\\nname\",node=\"1\",topic=\"orders\"} 100.0");
        assertThat(asked).containsExactlyInAnyOrder("orders", "orders@1", "orders@2");
        committed.clear();
        assertThat(series()).isEmpty();
    }

    @Test
    void partialLagIsInTheReportButNotInTheMetrics() {
        commit("billing", "leaderless", 1, 5);
        commit("billing", "leaderless", 0, 90);

        assertThat(reports().join().get(0).toJson())
                .hasToString(
                        "{\"group\":\"billing\",\"topic\":\"leaderless\",\"offsets\":[{\"partition\":0,\"committed\":90,\"end\":100,\"lag\":10},{\"partition\":1,\"committed\":5}]}");
        assertThat(series()).isEmpty();
    }

    @Test
    void leaderThatNeverAnswersIsAskedOnceAndHoldsUpNoReport() {
        commit("billing", "orders", 0, 90);
        commit("billing", "silent", 0, 90);

        CompletableFuture<List<KafkaGroupLag>> first = reports();
        CompletableFuture<List<KafkaGroupLag>> second = reports();

        assertThat(first.join())
                .map(KafkaGroupLag::lag)
                .containsExactly(OptionalLong.of(10), OptionalLong.empty());
        assertThat(second.join()).isEqualTo(first.join());
        assertThat(asked).containsOnlyOnce("silent");
    }

    @Test
    void groupsAndOffsetsAreLimited() {
        for (int i = 0; i < KafkaGroupLags.OFFSETS_MAX; i++) {
            commit("b wide", "orders", i, 0);
        }
        commit("a", "orders", 0, 0);
        for (int i = 0; i < KafkaGroupLags.REPORTS_MAX; i++) {
            commit("c" + i, "orders", 0, 0);
        }

        assertThat(reports().join())
                .map(KafkaGroupLag::group)
                .hasSize(KafkaGroupLags.REPORTS_MAX)
                .startsWith("a", "c0");
    }

    private void commit(String group, String topic, int partition, long offset) {
        committed.add(
                new CommittedOffset(
                        group, new Partition(topic, partition), 1, offset, -1, "", 0, -1));
    }

    private CompletableFuture<List<KafkaGroupLag>> reports() {
        return lags.reports().toCompletableFuture();
    }

    private List<String> series() {
        return metrics.page(List.of(), List.of(), reports().join())
                .lines()
                .filter(line -> line.startsWith("walrus_kafka_"))
                .toList();
    }
}
