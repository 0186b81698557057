package io.walrus.node.routing;

import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.client.OffsetRange;
import io.walrus.node.operation.kafkagroup.KafkaGroup;
import io.walrus.node.operation.kafkagroup.KafkaGroupSettings;
import io.walrus.node.operation.plane.KafkaGroupCodecs;
import io.walrus.node.operation.plane.KafkaGroupList;
import io.walrus.node.operation.plane.KafkaGroupStatus;
import io.walrus.protocol.Reply;
import io.walrus.report.Excess;
import io.walrus.report.GroupReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Each value has the reply that released clients and nodes expect, and is read back from it. */
final class ReplyCodecsTest {

    private static final GroupReport REPORT =
            new GroupReport(
                    "t", "g", 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, "dead", true, 20, 21, 13L,
                    null, 2, 5L, 11, 0);

    private static final String REPORT_FIELDS =
            "'topic':'t','group':'g','waiting':1,'blocked':2,'delayed':3,'taken':4,'overdue':5,'redelivered':6,'dead_letters':7,'missed':8,'oldest_millis':9,'segment':10,'offset':11,'max_deliveries':12,'dead_letter_topic':'dead','by_key':true";

    private static final String STATE_FIELDS =
            "'state':'Stable','group_protocol':'classic','assignor':'range','member_count':1";

    @Test
    void repliesAboutTopicsKeepTheirFields() {
        assertReply(
                ReplyCodecs.TIMESTAMP,
                Optional.of(new IndexedTimestamp(0, 5)),
                "{'offset':0,'latest':5}");
        assertReply(ReplyCodecs.TIMESTAMP, Optional.empty(), "{}");
        assertReply(ReplyCodecs.OFFSET, 7L, "{'offset':7}");
        assertReply(ReplyCodecs.OFFSETS, new OffsetRange(3, 9), "{'start':3,'end':9}");
        assertReply(
                ReplyCodecs.EXCESS,
                new Excess(1, 2, 3, 4, 5, 6, true),
                "{'segments':1,'entries':2,'bytes':3,'kept_entries':4,'kept_bytes':5,'first_segment':6,'has_own_rule':true}");
    }

    @Test
    void repliesAboutGroupsKeepTheirFields() {
        assertReply(ReplyCodecs.NAMES, List.of("a", "b"), "['a','b']");
        assertReply(ReplyCodecs.REDRIVEN, 4L, "{'returned':4}");
        assertReply(
                ReplyCodecs.GROUP,
                REPORT,
                "{"
                        + REPORT_FIELDS
                        + ",'topic_id':20,'group_id':21,'last_take_millis':13,'start_segment':2,'start_offset':5,'next_segment':11}");
    }

    @Test
    void groupOfAnEarlierReleaseLacksOnlyTheLaterFields() {
        GroupReport status =
                ReplyCodecs.GROUP.decode(
                        json(
                                "{'topic':'t','group':'g','waiting':1,'segment':2,'offset':3,'max_deliveries':4,'dead_letter_topic':'d'}"));

        assertThat(status)
                .isEqualTo(
                        new GroupReport(
                                "t", "g", 1, 0, 0, 0, 0, 0, 0, 0, 0, 2, 3, 4, "d", false, 0, 0,
                                null, null, null, null, null, 0));
    }

    @Test
    void groupOfAWholeTopicAddsCountsAndHasNoPlace() {
        var other =
                new GroupReport(
                        "t@1", "g", 1, 1, 1, 1, 1, 1, 1, 1, 90, 1, 1, 1, "x", false, 22, 23, 30L,
                        40L, 1, 0L, 3, 0);

        assertReply(
                ReplyCodecs.GROUP,
                GroupReport.total("t", List.of(REPORT, other)),
                "{'topic':'t','group':'g','waiting':2,'blocked':3,'delayed':4,'taken':5,'overdue':6,'redelivered':7,'dead_letters':8,'missed':9,'oldest_millis':90,'segment':0,'offset':0,'max_deliveries':12,'dead_letter_topic':'dead','by_key':true,'topic_id':20,'group_id':21,'last_take_millis':13,'last_ack_millis':40,'partitions':2}");
    }

    @Test
    void repliesAboutKafkaGroupsKeepTheirFields() {
        var member = new KafkaGroup.Member("m", null, "c", "h", Map.of("t", List.of(0, 2)));

        assertReply(KafkaGroupCodecs.COMMITS, Map.of("g", 5L), "{'g':5}");
        assertReply(
                KafkaGroupCodecs.READERS,
                Map.of("g", stable("g", Set.of(), List.of())),
                "{'g':{" + STATE_FIELDS + "}}");
        assertReply(
                KafkaGroupCodecs.LIST,
                new KafkaGroupList(List.of(stable("g", Set.of("t"), List.of())), 0),
                "{'groups':{'g':['t']},'states':{'g':{" + STATE_FIELDS + "}},'omitted':0}");
        assertReply(
                KafkaGroupCodecs.MEMBERS,
                Optional.of(stable("", Set.of(), List.of(member))),
                "{"
                        + STATE_FIELDS
                        + ",'members':[{'id':'m','instance_id':null,'client_id':'c','host':'h','assignment':{'t':[0,2]}}]}");
        assertReply(KafkaGroupCodecs.MEMBERS, Optional.empty(), "{}");
        assertReply(
                KafkaGroupCodecs.CONFIGS,
                new KafkaGroupSettings(Map.of("k", "v"), List.of("t")),
                "{'configs':{'k':'v'},'topics':['t']}");
        assertReply(KafkaGroupCodecs.CONFIGURED, List.of("g"), "{'groups':['g']}");
    }

    @Test
    void kafkaGroupsThatDoNotFitIntoAFrameAreCounted() {
        List<KafkaGroupStatus> groups =
                IntStream.range(0, 1_000)
                        .mapToObj(i -> stable(i + "g".repeat(1_000), Set.of("t"), List.of()))
                        .toList();

        var reply = (Reply.Json) KafkaGroupCodecs.LIST.encode(new KafkaGroupList(groups, 0));

        KafkaGroupList received = KafkaGroupCodecs.LIST.decode(reply);
        assertThat(reply.text().length()).isLessThan(1 << 20);
        assertThat(received.omitted()).isPositive().isEqualTo(1_000 - received.groups().size());
    }

    private static KafkaGroupStatus stable(
            String name, Set<String> topics, List<KafkaGroup.Member> members) {
        return new KafkaGroupStatus(
                new KafkaGroup(name, "classic", "Stable", "range", topics, members), 1);
    }

    private static <T> void assertReply(ReplyCodec<T> codec, T value, String expected) {
        assertThat(codec.encode(value)).isEqualTo(json(expected));
        assertThat(codec.decode(json(expected))).isEqualTo(value);
    }

    private static Reply json(String text) {
        return new Reply.Json(text.replace('\'', '"'));
    }
}
