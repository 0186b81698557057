package io.walrus.node.observe.health;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.vertx.core.json.JsonObject;
import io.walrus.metadata.ClusterMetadata;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.observe.event.EventLog;
import io.walrus.node.observe.metrics.NodeMetrics;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.HealthStatus;
import io.walrus.report.ReportJson;
import io.walrus.testing.ManualPage;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** How reports become a verdict, and how that is shown. The simulation covers the causes. */
final class VerdictTest {

    private static NodeCondition node(int id, HealthReason... faults) {
        return new NodeCondition(id, 1, true, 0, List.of(faults), true);
    }

    private static Verdict verdictOf(NodeCondition... nodes) {
        return Verdict.of(List.of(nodes), ClusterMetadata.EMPTY, 0, up -> List.of());
    }

    private static List<HealthCode> codes(Verdict verdict) {
        return verdict.reasons().stream().map(HealthReason::code).toList();
    }

    @Test
    void sicknessExplainsStalledCopiesAndTheSealsOfANodeWithoutALease() {
        var sick = HealthReason.of(HealthCode.LINK_BROKEN, 2);
        var seal = HealthReason.of(HealthCode.SEAL_STALLED, 2);
        var copy = HealthReason.of(HealthCode.COPY_STALLED, 2);

        assertThat(reasonsFor(false, sick, seal, copy)).contains(sick).doesNotContain(seal, copy);
        assertThat(reasonsFor(true, sick, seal, copy)).containsExactly(seal, sick);
        assertThat(reasonsFor(false, seal, copy)).contains(seal, copy);
    }

    @Test
    void possibleUpgradeIsReportedAndLeavesTheClusterHealthy() {
        Verdict verdict =
                Verdict.of(
                        List.of(
                                supporting(1, FeatureLevel.NEWEST, "rebalancing"),
                                supporting(2, 8, "rebalancing")),
                        ClusterMetadata.EMPTY,
                        0,
                        up -> List.of());

        assertThat(verdict.reasons()).isEmpty();
        assertThat(verdict.upgrade().possible()).isEqualTo(8);
        assertThat(verdict.upgrade().waiting()).containsExactly("rebalancing");
        var json = ReportJson.write(verdict.upgrade().report());
        assertThat(json.getJsonArray("older_members").encode())
                .isEqualTo("[{\"node\":2,\"level\":8}]");
        assertThat(json.getJsonArray("higher_levels"))
                .as("each level is described")
                .hasSize(FeatureLevel.NEWEST - FeatureLevel.FIRST);
    }

    @Test
    void levelThatNoUpgradeCanTargetIsNotOffered() {
        List<NodeCondition> nodes = List.of(supporting(1, 9, ""), supporting(2, 4, ""));

        assertThat(UpgradeStatus.of(ClusterMetadata.EMPTY, nodes).possible())
                .isEqualTo(FeatureLevel.FIRST);
    }

    @Test
    void earlierReleaseNeverCountsAsSupportingTheNewestLevel() {
        var downgraded = new NodeCondition(2, 1, true, 0, List.of(), false);

        assertThat(downgraded.withLevelFrom(Map.of(2, 9)).featureLevel()).isZero();
        assertThat(downgraded.withLevelFrom(Map.of(2, 8)).featureLevel()).isEqualTo(8);
        assertThat(NodeCondition.down(2, "").withLevelFrom(Map.of(2, 9)).featureLevel())
                .isEqualTo(9);
    }

    private static NodeCondition supporting(int id, int level, String waiting) {
        return new NodeCondition(
                id, 1, true, 0, List.of(), true, level, List.of(waiting), 0, List.of());
    }

    @Test
    void docsListEveryCodeWithItsVerdictAndExitCode() throws IOException {
        ManualPage.at("node/docs/reference/metrics.md")
                .checkTable(
                        "health",
                        List.of("Reason", "Verdict", "Exit code", "Cause"),
                        Stream.of(HealthCode.values()).map(VerdictTest::row));
        for (HealthCode code : HealthCode.values()) {
            assertThat(HealthReason.of(code, 1).message()).doesNotContain("{");
        }
    }

    private static List<String> row(HealthCode code) {
        return List.of(
                "`" + code.label() + "`",
                code.status().label(),
                code.failsCheck() ? "1" : "0",
                code.problem().replace("{node}", "X").replaceAll("\\{N (\\w+)}", "N $1s"));
    }

    @Test
    void codesAreOrderedBySeverity() {
        assertThat(List.of(HealthCode.values()))
                .isSortedAccordingTo(
                        Comparator.comparing(HealthCode::status)
                                .thenComparing(HealthCode::failsCheck)
                                .reversed());
    }

    @Test
    void onlyNodeWithAFailedLogIsFailingEvenWithoutTopics() {
        Verdict verdict = verdictOf(node(1, HealthReason.of(HealthCode.LOG_FAILED, 1)));

        assertThat(codes(verdict))
                .containsExactly(HealthCode.NO_WRITABLE_NODE, HealthCode.LOG_FAILED);
        assertThat(verdict.status()).isEqualTo(HealthStatus.FAILING);
    }

    @Test
    void nodesThatAnswerButHaveNoLeaderOrSeveralAreFailing() {
        var leaderless = new NodeCondition(1, 0, false, 0, List.of(), true);
        var otherLeader = new NodeCondition(2, 2, true, 0, List.of(), true);

        assertThat(codes(verdictOf(leaderless))).containsExactly(HealthCode.NO_METADATA_LEADER);
        assertThat(codes(verdictOf(node(1), otherLeader)))
                .containsExactly(HealthCode.NO_METADATA_LEADER);
        assertThat(codes(verdictOf(leaderless, otherLeader))).containsExactly(HealthCode.NO_LEASE);
    }

    @Test
    void earlierReleaseIsJudgedByItsMetricsAndListedAsPartlyChecked() {
        var metrics =
                new JsonObject(
                        """
                        {"id":2,"current_leader":1,"disk_full":true,"replicas":{"lagging_segments":4},
                         "stalled":{"count":1,"longest":[
                           {"operation":"seal","topic":"t","segment":7,"millis":12400,"cause":"no space"}]}}""");

        Verdict verdict = verdictOf(node(1), NodeCondition.fromMetrics(metrics));

        assertThat(codes(verdict))
                .containsExactly(
                        HealthCode.SEAL_STALLED, HealthCode.DISK_FULL, HealthCode.TOO_FEW_REPLICAS);
        assertThat(verdict.partlyChecked()).containsExactly(2);
    }

    @Test
    void replyWithoutARequiredKeyIsRejected() {
        for (String key :
                List.of("id", "metadata_leader", "has_lease", "lagging_segments", "faults")) {
            var json = new JsonObject(node(2).toJson());
            json.remove(key);
            assertThatThrownBy(() -> NodeCondition.fromJson(json)).hasMessageContaining(key);
        }
        assertThatThrownBy(() -> NodeCondition.fromMetrics(new JsonObject()))
                .hasMessageContaining("'id'");
    }

    @Test
    void faultOfALaterReleaseIsNotIgnored() {
        String json =
                node(2, HealthReason.of(HealthCode.DISK_FULL, 2))
                        .toJson()
                        .replace("disk_full", "on_fire");

        Verdict verdict = verdictOf(node(1), NodeCondition.fromJson(new JsonObject(json)));

        assertThat(verdict.status()).isEqualTo(HealthStatus.DEGRADED);
        assertThat(verdict.reasons().get(0).message()).contains("Node 2", "on_fire");
    }

    @Test
    void messageNamesOnlyTopicsThatTheClientMayKnow() {
        Verdict verdict =
                verdictOf(
                        node(
                                1,
                                new HealthReason(
                                        HealthCode.REQUESTS_FAILING,
                                        1,
                                        2,
                                        "pay@1",
                                        "GET on pay@1")));

        assertThat(verdict.toJson("pay"::equals).encode())
                .contains(
                        "requests for 2 partitions keep failing (for example, GET on pay@1). Check");
        assertThat(verdict.toJson(topic -> false).encode())
                .contains("requests_failing")
                .doesNotContain("pay");
    }

    @Test
    void liveNodeIsNotBlamedForDataThatIsOutOfReach() {
        Verdict verdict =
                verdictOf(
                        node(1, HealthReason.of(HealthCode.REQUESTS_FAILING, 1)),
                        node(2, HealthReason.of(HealthCode.GROUP_NOT_LOADED, 2)));

        assertThat(verdict.status()).isEqualTo(HealthStatus.FAILING);
        assertThat(verdict.reasons())
                .extracting(HealthReason::code)
                .containsExactly(HealthCode.GROUP_NOT_LOADED);
    }

    @Test
    void metricsShowTheVerdictAndItsReasons() {
        var status = new FakeNodeStatus();
        var metrics = new NodeMetrics(status, new EventLog(() -> 0));

        metrics.show(verdictOf(node(1), node(2), NodeCondition.down(3, "")));

        assertThat(metrics.page(List.of(), List.of(), List.of()))
                .contains(
                        "walrus_health{node=\"1\"} 1.0",
                        "walrus_health_reason{node=\"1\",reason=\"node_down\"} 1.0",
                        "walrus_health_reason{node=\"1\",reason=\"disk_full\"} 0.0");
    }

    @Test
    void teamLearnsOfAnOutageButNotWhereTheStoreIs() {
        var reason = HealthReason.of(HealthCode.OBJECT_STORE_UNUSABLE, 1, "cannot read s3://vault");
        var verdict =
                new Verdict(
                        1,
                        List.of(reason),
                        List.of(),
                        UpgradeStatus.UNKNOWN,
                        List.of("It uses s3://vault."));

        assertThat(verdict.confined().toJson(topic -> true).encode())
                .contains("object_store_unusable")
                .doesNotContain("vault");
    }

    @Test
    void conditionKeepsTheKeysThatOtherNodesRead() {
        String json =
                """
        {"id":2,"metadata_leader":1,"has_lease":true,"lagging_segments":4,\
        "faults":[{"code":"disk_full","count":3,"topic":"t","detail":"d"}],\
        "feature_level":9,"waiting_for_upgrade":["w"],"set_aside_segments":5,"warnings":["near"]}""";
        var faults = List.of(new HealthReason(HealthCode.DISK_FULL, 2, 3, "t", "d"));
        var condition =
                new NodeCondition(2, 1, true, 4, faults, true, 9, List.of("w"), 5, List.of("near"));

        assertThat(condition.toJson()).isEqualTo(json);
        assertThat(NodeCondition.fromJson(new JsonObject(json))).isEqualTo(condition);
        var ofEarlierRelease = new JsonObject(json);
        ofEarlierRelease.remove("warnings");
        assertThat(NodeCondition.fromJson(ofEarlierRelease).warnings()).isEmpty();
    }

    private static List<HealthReason> reasonsFor(boolean hasLease, HealthReason... faults) {
        var node = new NodeCondition(2, 1, hasLease, 0, List.of(faults), true);
        return Verdict.of(List.of(node), ClusterMetadata.EMPTY, 0, nodes -> List.of()).reasons();
    }
}
