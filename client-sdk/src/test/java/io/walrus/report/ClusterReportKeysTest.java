package io.walrus.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

/** Released clients and nodes read these keys, so the components must keep their names. */
final class ClusterReportKeysTest {
    @Test
    void metricsKeepTheirKeys() {
        assertRoundTrip(
                MetricsReport.class,
                """
                {"id":1,"state":"Leader","current_term":2,"current_leader":1,"last_log_index":9,
                 "last_applied":{"index":8},
                 "membership_config":{"membership":{"configs":[[1]],"nodes":{
                   "1":{"addr":"a:1","client_addr":"a:2"},
                   "2":{"addr":"b:1","client_addr":"b:2","kafka_addr":"b:3","zone":"z","raft_tls":false}}}},
                 "replication":{"1":{"index":9}},"draining":[2],"open_segments":{"led":1,"entries":2},
                 "replicas":{"factor":3,"segments_with_too_few":1,"missing":2,"lost_segments":0,
                   "lagging_segments":0,"copying":[{"topic":"t","segment":1,"copied":2,"entries":3}]},
                 "stalled":{"count":1,"longest":[
                   {"operation":"seal","topic":"t","segment":1,"millis":2,"cause":"c"}]},
                 "retention":"all","feature_level":9,"disk_forecast":"f","clock_millis":1,
                 "disk_free_bytes":0,"disk_full":false,"disk_total_bytes":2,"logical_bytes":3,
                 "steady_clock_millis":4,"stored_bytes":5,"write_fault":"w","damaged_generations":["1.2.3"],
                 "typical_sync_millis":6,"sickness":"disk_slow",
                 "clock_skew_millis":0,"clock_warning":"w",
                 "rebalance":{"pending_bytes":1,"pending_leaders":2,"moved_bytes":3,"moved_segments":4,
                   "leader_transfers":5,"dropped_replicas":6,"misplaced_segments":7,"waiting_for":"w"},
                 "cluster_warnings":[],
                 "node_usage":{"1":{"partitions_led":1,"stored_bytes":5,"free_bytes":0,"logical_bytes":3},
                   "2":{"partitions_led":0}}}""");
    }

    @Test
    void healthKeepsItsKeys() {
        assertRoundTrip(
                HealthReport.class,
                """
                {"verdict":"failing","reasons":[
                   {"code":"a","verdict":"failing","fails_check":true,"count":1,"message":"m","node":2},
                   {"code":"b","verdict":"degraded","fails_check":false,"count":1,"message":"m"}],
                 "checked_by":1,"partly_checked":[],"notes":["n"],
                 "feature_level":{"current":8,"possible":8,
                   "higher_levels":[{"level":9,"enables":"e","oldest_release":"0.3.0"}],
                   "older_members":[{"node":2,"level":0}],"waiting":[]},
                 "topics":0,"partitions":0}""");
    }

    @Test
    void helloKeepsItsKeys() {
        assertRoundTrip(
                ServerReport.class,
                """
                {"server":"walrus","version":"v","node":1,"store":"s","frame_bytes_max":1,
                 "frame_margin_bytes":2,"record_bytes_max":0,"records":false,"auth":false,
                 "verbs":["PUT"],"prefixes":["FOR"],"logins":["token"]}""");
    }

    @Test
    void missingSegmentsKeepTheirKeys() {
        assertRoundTrip(
                MissingSegments.class,
                """
                {"count":1,"segments":[{"topic":"t","partition":0,"holds":"group","segment":1,
                   "remaining_replicas":[],"given_up":false,"group":"g","entries":0}],
                 "uses_transactions":false}""");
    }

    @Test
    void setAsideListKeepsItsKeys() {
        assertRoundTrip(
                SetAsideList.class,
                """
                {"count":1,"copies":[{"topic":"t","partition":0,"partitioned":false,"compacted":false,
                   "segment":1,"generation":0,"from":0,"end":2}]}""");
    }

    private static void assertRoundTrip(Class<? extends Record> type, String text) {
        var json = new JsonObject(text);
        assertThat(ReportJson.write(ReportJson.read(json, type)).encode()).isEqualTo(json.encode());
    }
}
