package io.walrus.node.adapter.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.NodeFixture;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TopicRecord;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The API behind the console, asked on a node that leads nothing. */
@Tag("slow")
final class ClusterApiTest {

    @TempDir private static Path dir;
    private static ConsoleCluster cluster;

    @BeforeAll
    static void startCluster() {
        cluster = new ConsoleCluster(dir);
        cluster.fill();
    }

    @AfterAll
    static void stopCluster() {
        cluster.close();
    }

    @Test
    void moveIsPreviewedByANodeThatLeadsNothing() {
        assertThat(cluster.ask("PREVIEW orders@1 GROUPMOV billing 1 30"))
                .contains("\"entries\":30", "\"kept_entries\":90", "\"guarantee\":\"deliveries\"");
    }

    @Test
    void topicsCountTheEntriesOfOpenSegmentsOnOtherNodes() {
        assertThat(rows("topics?search=SAMP", "name", "entries")).containsExactly("samples 6");
        assertThat(cluster.page("topic?topic=orders").getMap())
                .containsEntry("entries", 125)
                .containsEntry("groups", 1)
                .containsEntry("kafkaGroups", 1);
        assertThat(rows("partitions?topic=orders", "partition", "start", "end"))
                .containsExactly("0 0 0", "1 0 120", "2 0 5");
        assertThat(rows("partitions?topic=orders", "leader")).doesNotContain("1");
    }

    @Test
    void topicCountEqualsTheRowsOfTheList() {
        int rows = cluster.page("topics").getInteger("total");

        assertThat(rows("topics", "name")).hasSize(rows).noneMatch(name -> name.startsWith("__"));
        assertThat(cluster.page("overview").getInteger("topicCount")).isEqualTo(rows);
        assertThat(cluster.get("/health/ready").body()).contains("; " + rows + " topics");
    }

    /** Node 1 is draining, so the replicas that it holds do not count. */
    @Test
    void portAndMetricsShowTheVerdictThatEveryNodeGives() {
        await().untilAsserted(
                        () -> {
                            var shown = new JsonObject(cluster.get("/api/v1/health").body());
                            assertThat(shown.getString("verdict")).isEqualTo("degraded");
                            assertThat(fields(shown.getJsonArray("reasons"), "code", "fails_check"))
                                    .containsExactly("too_few_replicas false");
                            for (int id = 1; id <= 3; id++) {
                                Reply reply =
                                        NodeFixture.await(
                                                cluster.nodes
                                                        .node(id)
                                                        .client()
                                                        .send(new Command.Health()));
                                assertThat(
                                                new JsonObject(((Reply.Json) reply).text())
                                                        .getJsonArray("reasons"))
                                        .isEqualTo(shown.getJsonArray("reasons"));
                            }
                            assertThat(cluster.get("/metrics").body())
                                    .contains(
                                            "walrus_health{node=\"1\"} 1.0",
                                            "walrus_feature_level{node=\"1\"} "
                                                    + FeatureLevel.NEWEST,
                                            "walrus_feature_level_possible{node=\"1\"} "
                                                    + FeatureLevel.NEWEST);
                        });
    }

    @Test
    void everyMemberReportsItsDiskAndItsRebalancing() {
        await().untilAsserted(
                        () ->
                                assertThat(rows("nodes", "id", "freeBytes", "pendingBytes"))
                                        .hasSize(3)
                                        .allMatch(row -> row.matches("[123] \\d+ 0")));
    }

    @Test
    void groupsAreSummedOverTheirCoordinators() {
        assertThat(cluster.get("/api/v1/groups").body()).isEqualTo("[]");
        assertThat(
                        rows(
                                "groups?search=billing",
                                "topic",
                                "group",
                                "waiting",
                                "taken",
                                "deadLetters"))
                .containsExactly("orders billing 120 3 2");
        assertThat(rows("group?topic=orders&group=billing", "partition", "waiting", "deadLetters"))
                .containsExactly("0 0 0", "1 120 0", "2 0 2");
        assertThat(rows("groups?topic=samples", "group")).isEmpty();
    }

    @Test
    void positionOfAGroupIsATopicOffset() {
        cluster.run(
                "REGISTER placed",
                "PUT placed a",
                "ROLL placed",
                "PUT placed b",
                "GROUPSET placed late 2 1 0 placed-dead");
        try {
            String page = "group?topic=placed&group=late";
            await().until(() -> cluster.page(page).getInteger("problemCount") == 0);
            assertThat(rows(page, "offset", "topicOffset")).containsExactly("1 2");
        } finally {
            cluster.run("DELETE placed");
        }
    }

    @Test
    void kafkaGroupsHaveTheirLagInEachPartition() {
        String name = URLEncoder.encode(ConsoleCluster.KAFKA_GROUP, UTF_8);

        assertThat(rows("kafka-groups?topic=orders", "group", "topic", "lag"))
                .containsExactly(ConsoleCluster.KAFKA_GROUP + " orders 23");
        assertThat(rows("kafka-group?group=" + name, "partition", "committed", "lag"))
                .containsExactly("0 null 0", "1 100 20", "2 2 3");
        assertThat(rows("kafka-groups?topic=samples", "group")).isEmpty();
        assertThat(cluster.ask("KGROUPS __group.0.kafka-offsets")).startsWith("ERR FORBIDDEN");
    }

    @ParameterizedTest
    @ValueSource(strings = {"classic", "consumer"})
    void kafkaGroupThatNeverCommittedHasMembersAndLag(String protocol) {
        String topic = "stuck-" + protocol;
        cluster.run(
                "PARTS " + topic + " 2",
                "PUT " + topic + "@0 a",
                "PUT " + topic + "@1 b",
                "PUT " + topic + "@1 c");
        try (var consumer = cluster.subscribe(topic, protocol)) {
            await().pollInSameThread()
                    .until(
                            () -> {
                                consumer.poll(Duration.ofMillis(20));
                                return consumer.assignment().size() == 2;
                            });

            await().untilAsserted(
                            () ->
                                    assertThat(
                                                    rows(
                                                            "kafka-groups?topic=" + topic,
                                                            "lag",
                                                            "state",
                                                            "protocol",
                                                            "memberCount"))
                                            .containsExactly("3 Stable " + protocol + " 1"));
            assertThat(
                            fields(
                                    cluster.page("kafka-group?group=" + topic)
                                            .getJsonArray("members"),
                                    "clientId",
                                    "assignment"))
                    .containsExactly("reader {\"" + topic + "\":[0,1]}");
            assertThat(cluster.ask("KREADERS " + topic))
                    .contains("\"" + topic + "\":{\"state\":\"Stable\"");
            assertThat(cluster.ask("KREADERS samples")).isEqualTo("{}");
        }
    }

    @Test
    void everyKindOfReaderIgnoresTrimmedEntries() {
        cluster.run("REGISTER trimmed");
        cluster.append("trimmed", Collections.nCopies(10, TopicRecord.of("k", "v")));
        cluster.run("COMMIT trimmed named 1 1", "GROUPSET trimmed workers 1 0 5 trimmed-dead");
        cluster.commit("late", Map.of(new TopicPartition("trimmed", 0), new OffsetAndMetadata(1)));
        cluster.run("TRIM trimmed 6");

        await().untilAsserted(
                        () -> {
                            assertThat(rows("cursors?topic=trimmed", "lag"))
                                    .containsExactly("4", "4");
                            assertThat(rows("cursors?topic=trimmed&used=true", "cursor"))
                                    .containsExactly("named");
                            assertThat(rows("groups?topic=trimmed", "waiting"))
                                    .containsExactly("4");
                            assertThat(rows("kafka-groups?topic=trimmed", "lag"))
                                    .containsExactly("4");
                        });
    }

    @Test
    void groupShowsWhenItsWorkersWereLastSeen() {
        assertThat(rows("group?topic=orders&group=billing", "lastTakeMillis", "lastAckMillis"))
                .satisfiesExactly(
                        idle -> assertThat(idle).isEqualTo("null null"),
                        idle -> assertThat(idle).isEqualTo("null null"),
                        asked -> assertThat(asked).matches("\\d+ null"));
        assertThat(cluster.ask("GROUP orders billing")).contains("last_take_millis");
    }

    @Test
    void searchOfAllPartitionsFindsEveryMatchOnce() {
        cluster.run("PARTS spread 70");
        var expected = new ArrayList<String>();
        for (int partition : List.of(0, 5, 63, 69)) {
            cluster.append(
                    "spread@" + partition,
                    IntStream.range(0, 90)
                            .mapToObj(i -> TopicRecord.of("k", i % 3 == 0 ? "needle" : "hay"))
                            .toList());
            IntStream.range(0, 30).forEach(i -> expected.add(partition + " " + 3 * i));
        }
        // One page examines only a part of this partition.
        cluster.append("spread@5", Collections.nCopies(40_000, TopicRecord.of("k", "hay")));
        var found = new ArrayList<String>();
        long scanned = 0;

        for (String next = "0"; next != null; ) {
            JsonObject page = cluster.page("search?topic=spread&search=NEEDLE&next=" + next);
            assertThat(page.getJsonArray("entries")).hasSizeLessThanOrEqualTo(50);
            found.addAll(fields(page.getJsonArray("entries"), "partition", "topicOffset"));
            scanned += page.getLong("scanned");
            next = page.getString("next");
        }

        assertThat(found).containsExactlyInAnyOrderElementsOf(expected);
        assertThat(scanned).isEqualTo(40_360);
    }

    @Test
    void allPartitionsAreMergedNewestFirst() {
        assertThat(
                        fields(
                                cluster.page("search?topic=orders").getJsonArray("entries"),
                                "partition",
                                "topicOffset"))
                .hasSize(50)
                .contains("2 4", "2 0", "1 119", "1 75")
                .endsWith("1 75");
    }

    @Test
    void cursorsHaveTheirLagAndAreNotMoved() {
        assertThat(rows("cursors?search=export", "partition", "offset", "lag"))
                .containsExactly("1 80 40");
        assertThat(rows("cursors?topic=samples&used=true", "cursor", "offset", "lag"))
                .containsExactly("(shared) 2 4");
        assertThat(cluster.ask("SHARED samples")).isEqualTo(cluster.ask("LOCATE samples 2"));
    }

    @Test
    void onlyTheRowsOfOnePageAreFetched() {
        cluster.run("PARTS wide 60");
        JsonObject last = cluster.page("partitions?topic=wide&page=99");
        long before = forwardedRequests();
        cluster.partialPage("partitions?topic=wide&page=3");

        assertThat(forwardedRequests() - before).isBetween(1L, 59L);
        assertThat(last.getMap()).containsEntry("page", 3).containsEntry("matches", 60);
        assertThat(fields(last.getJsonArray("rows"), "partition")).hasSize(10).startsWith("50");
    }

    private static long forwardedRequests() {
        return new JsonObject(cluster.get("/api/v1/node").body()).getLong("forwardedRequests");
    }

    @Test
    void entriesArePagedNewestFirstAcrossSegments() {
        String entries = "entries?topic=orders&partition=1";

        assertThat(offsets(cluster.page(entries))).isEqualTo(descending(70, 120));
        assertThat(offsets(cluster.page(entries + "&before=90"))).isEqualTo(descending(40, 90));
        assertThat(offsets(cluster.page(entries + "&before=3"))).isEqualTo(descending(0, 3));
        assertThat(offsets(cluster.page(entries + "&from=60"))).isEqualTo(descending(60, 110));
        assertThat(offsets(cluster.page(entries + "&from=999"))).isEmpty();
        assertThat(offsets(cluster.page(entries + "&since=118"))).isEqualTo(descending(118, 120));
        String[] place = cluster.ask("LOCATE orders@1 115").split(" ", -1);
        assertThat(offsets(cluster.page(entries + "&segment=" + place[1] + "&offset=" + place[2])))
                .isEqualTo(descending(115, 120));
    }

    @Test
    void aTimeSelectsTheFirstEntryThatIsNotOlder() {
        cluster.run("REGISTER timed", "PUT timed early");
        long early =
                cluster.page("entries?topic=timed")
                        .getJsonArray("entries")
                        .getJsonObject(0)
                        .getLong("appendedMillis");
        await().until(() -> System.currentTimeMillis() > early + 1);
        cluster.run("PUT timed late");

        assertThat(offsets(cluster.page("entries?topic=timed&time=" + early)))
                .containsExactly(1L, 0L);
        assertThat(offsets(cluster.page("entries?topic=timed&time=" + (early + 1))))
                .containsExactly(1L);
    }

    @Test
    void largeEntriesAmongSmallOnesAreNeitherSkippedNorRepeated() {
        cluster.run("REGISTER mixed");
        for (int i = 0; i < 4; i++) {
            cluster.append("mixed", List.of(TopicRecord.of(Buffer.buffer(new byte[600_000]))));
            cluster.append("mixed", Collections.nCopies(9, TopicRecord.of("k", "small")));
        }
        cluster.run("TRIM mixed 3");

        assertThat(offsets(cluster.page("entries?topic=mixed"))).isEqualTo(descending(3, 40));
        assertThat(offsets(cluster.page("entries?topic=mixed&from=0")))
                .isEqualTo(descending(3, 40));
    }

    @Test
    void searchLooksAtValuesKeysAndHeadersInAnyCase() {
        assertThat(offsets(cluster.page("entries?topic=samples&search=PLAIN"))).containsExactly(0L);
        assertThat(offsets(cluster.page("entries?topic=samples&search=last"))).containsExactly(5L);
        assertThat(offsets(cluster.page("entries?topic=samples&search=GR%C3%96")))
                .containsExactly(4L);
        assertThat(offsets(cluster.page("entries?topic=samples&search=.*"))).isEmpty();
    }

    @Test
    void searchStopsAtItsLimitAndContinuesWithoutAGap() {
        cluster.run("REGISTER haystack", "PUT haystack needle");
        cluster.append(
                "haystack", Collections.nCopies(60_000, TopicRecord.of(Buffer.buffer("hay"))));
        var found = new ArrayList<Long>();
        int requests = 0;

        for (long before = 60_001; before > 0; requests++) {
            JsonObject page = cluster.page("entries?topic=haystack&search=needle&before=" + before);
            assertThat(page.getLong("to")).isEqualTo(before);
            assertThat(page.getLong("scanned"))
                    .isPositive()
                    .isEqualTo(before - page.getLong("from"));
            found.addAll(offsets(page));
            before = page.getLong("from");
        }

        assertThat(found).containsExactly(0L);
        assertThat(requests).isGreaterThan(1);
    }

    @Test
    void badRequestsSayWhatWasExpected() {
        assertThat(refusal("topics?page=0"))
                .startsWith("400 page: expected a number of at least 1");
        assertThat(refusal("topics?search=" + "x".repeat(257)))
                .startsWith("400 search: expected at most 256");
        assertThat(refusal("topic")).isEqualTo("400 this path requires the parameter 'topic'");
        assertThat(refusal("topic?topic=none")).startsWith("404 unknown topic");
        assertThat(refusal("entries?topic=__group.0.kafka-offsets"))
                .startsWith("404 unknown topic");
        assertThat(refusal("group?topic=orders&group=no%20such"))
                .startsWith("404 topic orders has no such group");
        assertThat(refusal("entries?topic=orders&partition=3")).contains("from 0 to 2, got 3");
        assertThat(refusal("entries?topic=orders&from=1&before=2")).contains("got before and from");
        assertThat(refusal("entries?topic=orders&segment=99")).contains("has only segments 1 to");
        assertThat(refusal("search?topic=orders&next=4")).startsWith("400 next: expected");
        assertThat(refusal("search?topic=orders&next=1_1-5")).startsWith("400 next: expected");
        assertThat(refusal("nothing")).startsWith("404 not found");
    }

    private static String refusal(String path) {
        var response = cluster.get("/api/v1/cluster/" + path);
        return response.statusCode() + " " + new JsonObject(response.body()).getString("error");
    }

    private static List<String> rows(String path, String... keys) {
        return fields(cluster.page(path).getJsonArray("rows"), keys);
    }

    private static List<String> fields(JsonArray rows, String... keys) {
        return rows.stream()
                .map(JsonObject.class::cast)
                .map(
                        row ->
                                Stream.of(keys)
                                        .map(key -> String.valueOf(row.getValue(key)))
                                        .collect(Collectors.joining(" ")))
                .toList();
    }

    private static List<Long> offsets(JsonObject page) {
        return fields(page.getJsonArray("entries"), "topicOffset").stream()
                .map(Long::valueOf)
                .toList();
    }

    private static List<Long> descending(long from, long to) {
        return LongStream.range(0, to - from).mapToObj(i -> to - 1 - i).toList();
    }
}
