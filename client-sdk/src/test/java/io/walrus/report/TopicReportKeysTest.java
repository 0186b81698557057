package io.walrus.report;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.json.JsonObject;
import org.junit.jupiter.api.Test;

/** The components of a report are its keys, so renaming or moving one changes the protocol. */
final class TopicReportKeysTest {

    @Test
    void stateKeepsItsKeysAndOmitsThoseThatDoNotApply() {
        assertKeys(
                TopicState.class,
                """
                {"topic":"t","topic_id":1,"current_segment":5,"leader_node":2,"last_sealed_entry_offset":30,
                <"open_segment_entries":0,>"sealed_segments":{"3":10},
                <"compacted_segments":{"3":{"start_offset":20,"end_offset":30,"records":4,"tombstones":1}},"has_markers":true,>
                "segment_leaders":{"5":2},"segment_states":{"5":"open"},"sealing_segments":{"4":1},
                "missing_segments":[2],"given_up_segments":[],"epoch":7,"reads":"at-least-once",
                "replicas_wanted":3,"replicas":{"5":[1,2]},"missing_replicas":{"5":1},
                "retention":"unread","retention_of":"topic","first_segment":2,<"removed_holes":6,>
                "removed_segments":{"1":10},"partitions":2,"partition":0,"start_offset":11,
                "start_place":{"segment":2,"offset":1},"settings":{"a.b":"c"},"compression":"on"
                <,"compaction":"on","tiers":{"uploads":"on","local_bytes":1,"remote_bytes":2,"pending_segments":3,"pending_bytes":4},
                "uploaded_segments":[4],"offloaded_segments":[3],
                "partition_states":[{"partition":0,"topic_id":1,"leader_node":2,"current_segment":5,
                "start_offset":11,"last_sealed_entry_offset":30,"missing_segments":[2],"given_up_segments":[]}]>}
                """);
    }

    @Test
    void stateOfAnEarlierReleaseStartsAtItsFirstSegment() {
        assertThat(ReportJson.read(JsonObject.of(), TopicState.class).startPlace())
                .isEqualTo(new TopicState.Start(1, 0));
        assertThat(
                        ReportJson.read(JsonObject.of("first_segment", 3), TopicState.class)
                                .startPlace())
                .isEqualTo(new TopicState.Start(3, 0));
    }

    @Test
    void sizesCountsAndPreviewsKeepTheirKeys() {
        assertKeys(EntryCount.class, "{\"entries\":1,\"exact\":false}");
        assertKeys(
                Usage.class,
                """
                {"bytes":9,"stored_bytes":2,"complete":true,"segments":{"1":{"bytes":9,"stored_bytes":2}}}
                """);
        assertKeys(
                Consequences.class,
                """
                {"changes":true,"retention":"unread","has_own_rule":false,"ended":[{"guarantee":"g","message":"m"}],
                "segments":1,"entries":2,"bytes":3,"kept_entries":4,"kept_bytes":5,"compactable_entries":6,"complete":true
                <,"trim_offset":7,"open_transaction":8>}
                """);
    }

    @Test
    void transactionsKeepTheirKeys() {
        assertKeys(
                PartitionStatus.class,
                """
                {"start":1,"stable":2,"end":3,"open":[{"transaction":4,"producer":5,"epoch":6,"offset":2}]}
                """);
        assertKeys(
                TransactionList.class,
                """
                {"total":1,"transactions":[{"id":"a","state":"open",<"number":3,"start_millis":4,"age_millis":0,"coordinator":1,>
                "producer":5,"epoch":0,"timeout_millis":6,"participant_count":1,"participants":[{"kind":"group"<,"topic":"t","name":"g">}]
                <,"reader_count":1,"readers":[{"kind":"cursor","name":"c","topic":"t","offset":0,"stops_at":1,"lag":2}]>}],
                "problems":[],"problem_count":0}
                """);
    }

    /** Checks a reply with and without its optional keys, which are in angle brackets. */
    private static void assertKeys(Class<? extends Record> type, String reply) {
        for (String dropped : new String[] {"[<>\n]", "<[^>]*>|\n"}) {
            String json = reply.replaceAll(dropped, "");
            assertThat(ReportJson.write(ReportJson.read(new JsonObject(json), type)).encode())
                    .isEqualTo(json);
        }
    }
}
