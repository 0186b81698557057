package io.walrus.node.adapter.kafka.group;

import static io.walrus.node.adapter.kafka.group.OneBroker.GROUP;
import static io.walrus.node.adapter.kafka.group.OneBroker.commitRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.walrus.internal.CommittedOffset;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.task.Limit;
import io.walrus.protocol.Partition;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class OffsetApisTest {

    @AutoClose private final OneBroker broker = new OneBroker();

    @Test
    void everyVersionCommits() {
        for (int version = 2; version <= 10; version++) {
            OffsetCommitRequestData request = commitRequest("orders", 0, version, "");
            request.topics().get(0).setTopicId(broker.topics.idOf(broker.node.topic("orders")));

            assertThat(broker.commit(request, version)).isEqualTo(Errors.NONE);
            assertThat(broker.fetch("orders")).isEqualTo((long) version);
        }
    }

    @Test
    void offsetsThatWereReadAreChargedBeforeTheReplyIsComplete() {
        broker.commit(commitRequest("orders", 0, 5, "m".repeat(4_000)), 8);

        assertThat(broker.fetch("orders")).isEqualTo(5L);

        assertThat(broker.replies.usedBytes()).isGreaterThan(4_000);
    }

    @Test
    void invalidCommitsAreRefusedAndCreateNoGroup() {
        OffsetCommitRequestData byId = commitRequest("", 0, 1, "");
        byId.topics().get(0).setTopicId(new Uuid(1, 2));

        assertThat(broker.commit(byId, 10)).isEqualTo(Errors.UNKNOWN_TOPIC_ID);
        assertThat(broker.commit("missing", 0, 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(broker.commit("orders", 2, 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(broker.commit("orders", -1, 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(broker.commit("orders@1", 0, 1)).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(broker.commit(commitRequest("orders", 0, 1, "m".repeat(4_097)), 8))
                .isEqualTo(Errors.OFFSET_METADATA_TOO_LARGE);
        assertThat(broker.groups()).isEmpty();
    }

    @Test
    void commitThatWasNotStoredIsNeverServed() {
        broker.commit("orders", 0, 5);
        broker.node.entriesLeft = 0;
        assertThat(broker.commit("orders", 0, 6)).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(broker.fetch("orders")).isEqualTo(Errors.COORDINATOR_LOAD_IN_PROGRESS);

        broker.node.entriesLeft = Integer.MAX_VALUE;
        broker.move();

        assertThat(broker.fetch("orders")).isEqualTo(5L);
    }

    @Test
    void fetchIsSentAwayOnlyWithoutTheLease() {
        broker.commit("orders", 0, 5);

        broker.node.hasLease = false;
        assertThat(broker.fetch("orders")).isEqualTo(Errors.NOT_COORDINATOR);

        broker.node.hasLease = true;
        broker.node.roll(OneBroker.PARTITION, 2);
        assertThat(broker.fetch("orders")).isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void commitsThatKeepFailingAreReportedUntilOneSucceeds() {
        broker.commit("orders", 0, 5);
        broker.node.entriesLeft = 0;

        commitForFiveSeconds(commitRequest("orders", 0, 6, ""), Errors.NOT_COORDINATOR);

        assertThat(broker.outcomes.stuck()).singleElement().asString().contains("OffsetCommit");
        broker.node.entriesLeft = Integer.MAX_VALUE;
        broker.move();
        assertThat(broker.commit("orders", 0, 6)).isEqualTo(Errors.NONE);
        assertThat(broker.outcomes.stuck()).isEmpty();
    }

    @Test
    void fencedOrMisdirectedCommitsAreNotReported() {
        broker.joinAndSync();
        OffsetCommitRequestData stranger =
                commitRequest("orders", 0, 6, "").setMemberId("x").setGenerationIdOrMemberEpoch(1);
        commitForFiveSeconds(stranger, Errors.UNKNOWN_MEMBER_ID);
        assertThat(broker.outcomes.stuck()).isEmpty();

        broker.node.roll(OneBroker.PARTITION, 2);
        commitForFiveSeconds(stranger, Errors.NOT_COORDINATOR);
        assertThat(broker.outcomes.stuck()).isEmpty();
    }

    private void commitForFiveSeconds(OffsetCommitRequestData request, Errors expected) {
        for (int second = 0; second <= 5; second++) {
            broker.node.scheduler.advance(1_000);
            assertThat(broker.commit(request, 8)).isEqualTo(expected);
        }
    }

    @Test
    void topicThatWasCreatedAgainWithoutACoordinatorHasNoOffsets() {
        broker.commit("orders", 0, 5);
        broker.node.roll(OneBroker.PARTITION, 1);
        broker.node.delete("orders");
        broker.node.create("orders", 2);

        assertThat(broker.fetch("orders")).isEqualTo(-1L);
        var all = new OffsetFetchRequestData().setGroupId(GROUP).setTopics(null);
        assertThat(broker.send(broker.offsets::fetch, all, 7).join().topics()).isEmpty();
    }

    @Test
    void loadingRemovesTheOffsetsOfDeletedTopics() {
        var offset =
                new CommittedOffset(
                        GROUP,
                        new Partition("orders", 0),
                        broker.node.topic("orders").id(),
                        5,
                        -1,
                        "",
                        0,
                        -1);
        StoredOffsets log =
                broker.node.offsets.stored(OneBroker.PARTITION).toCompletableFuture().join();
        log.write(List.of(offset));
        assertThat(log.state().isEmpty()).isFalse();
        broker.node.delete("orders");
        broker.node.create("orders", 2);

        assertThat(broker.groups()).isEmpty();
        assertThat(log.state().isEmpty()).isTrue();
    }

    @Test
    void offsetsOfAnEmptyGroupExpireAfterSevenDaysWithoutAnyRequest() {
        broker.commit("orders", 0, 5);
        broker.pass(TimeUnit.DAYS.toMillis(6));
        assertThat(broker.fetch("orders")).isEqualTo(5L);

        broker.move();
        broker.pass(TimeUnit.DAYS.toMillis(1));

        assertThat(broker.fetch("orders")).isEqualTo(-1L);
        assertThat(broker.groups()).isEmpty();
    }

    @Test
    void offsetsExpireAlthoughTheCoordinatorChangesEveryFewMinutes() {
        broker.commit("orders", 0, 5);
        broker.pass(TimeUnit.DAYS.toMillis(7) - TimeUnit.MINUTES.toMillis(1));
        assertThat(broker.fetch("orders")).isEqualTo(5L);

        for (int term = 0; term < 5; term++) {
            broker.move();
            broker.pass(TimeUnit.MINUTES.toMillis(3));
        }

        assertThat(broker.fetch("orders")).isEqualTo(-1L);
    }

    @Test
    void oldOffsetsSurviveTheFirstTenMinutesAfterAStart() {
        long id = broker.node.topic("orders").id();
        long committedMillis = broker.clock.wallMillis() - TimeUnit.DAYS.toMillis(8);
        var old =
                new CommittedOffset(
                        OneBroker.GROUP,
                        new Partition("orders", 0),
                        id,
                        5,
                        -1,
                        "",
                        committedMillis,
                        -1);
        broker.node
                .offsets
                .stored(OneBroker.PARTITION)
                .thenCompose(stored -> stored.write(List.of(old)))
                .toCompletableFuture()
                .join();
        assertThat(broker.fetch("orders")).isEqualTo(5L);

        broker.pass(TimeUnit.MINUTES.toMillis(9));
        assertThat(broker.fetch("orders")).isEqualTo(5L);

        broker.pass(TimeUnit.MINUTES.toMillis(11));
        assertThat(broker.fetch("orders")).isEqualTo(-1L);
    }

    @Test
    void coordinatorWhoseClockIsAheadKeepsYoungOffsets() {
        broker.commit("orders", 0, 5);
        broker.clock.confirmBy(() -> false);
        broker.pass(TimeUnit.DAYS.toMillis(8));
        assertThat(broker.fetch("orders")).as("before the other clocks are known").isEqualTo(5L);

        otherClocksDifferBy(-8);
        broker.clock.confirmBy(() -> true);
        broker.pass(TimeUnit.DAYS.toMillis(6));
        assertThat(broker.fetch("orders")).isEqualTo(5L);

        broker.pass(TimeUnit.DAYS.toMillis(2));
        assertThat(broker.fetch("orders")).isEqualTo(-1L);
    }

    @Test
    void coordinatorWhoseClockIsBehindDatesCommitsByTheOtherClocks() {
        otherClocksDifferBy(30);
        broker.commit("orders", 0, 5);

        otherClocksDifferBy(0);
        broker.pass(TimeUnit.DAYS.toMillis(36));

        assertThat(broker.fetch("orders")).isEqualTo(5L);
    }

    private void otherClocksDifferBy(int days) {
        long millis = broker.clock.wallMillis() + TimeUnit.DAYS.toMillis(days);
        for (int node = 2; node <= 3; node++) {
            broker.clock.record(node, millis, millis, broker.clock.monotonicMillis());
        }
    }

    @Test
    void fullCoordinatorRefusesNewOffsetsButAdvancesExistingOnes() {
        int accepted = 0;
        while (accepted < 1_000 && broker.commit("payments", accepted, 1) == Errors.NONE) {
            accepted++;
        }

        assertThat(broker.commit("payments", accepted, 1))
                .isEqualTo(Errors.INVALID_COMMIT_OFFSET_SIZE);
        assertThat(broker.used(Limit.KAFKA_GROUP_MEMORY)).isGreaterThan(1);
        assertThat(broker.commit("payments", 0, 2)).isEqualTo(Errors.NONE);
        assertThat(deleteGroup()).isEqualTo(Errors.NONE);
        assertThat(broker.used(Limit.KAFKA_GROUP_MEMORY)).isLessThan(0.1);
        assertThat(broker.commit("payments", accepted, 1)).isEqualTo(Errors.NONE);
    }

    @Test
    void offsetsNeedTheReadRightOnTheirTopic() {
        broker.rights = OneBroker.token("orders", "none");

        assertThat(broker.commit("orders", 0, 5)).isEqualTo(Errors.NONE);
        assertThat(broker.commit("payments", 0, 5)).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
        assertThat(broker.fetch("payments")).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    }

    @Test
    void groupIsClosedToTokensThatCannotReadItsTopics() {
        broker.commit("orders", 0, 5);
        broker.rights = OneBroker.token("payments", "payments");

        var joined = broker.send(broker.members::join, OneBroker.joinRequest("", 1), 3).join();
        assertThat(Errors.forCode(joined.errorCode())).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
        assertThat(broker.commit("payments", 0, 5)).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
        assertThat(broker.groups()).isEmpty();
    }

    @Test
    void deletingAGroupNeedsTheAdminRightOnItsTopics() {
        broker.commit("orders", 0, 5);

        broker.rights = OneBroker.token("orders", "none");
        assertThat(deleteGroup()).isEqualTo(Errors.GROUP_AUTHORIZATION_FAILED);
        broker.rights = OneBroker.token("none", "orders");
        assertThat(deleteGroup()).isEqualTo(Errors.NONE);
    }

    private Errors deleteGroup() {
        var request = new DeleteGroupsRequestData().setGroupsNames(List.of(GROUP));
        return Errors.forCode(
                broker.send(broker.admin::delete, request, 2)
                        .join()
                        .results()
                        .find(GROUP)
                        .errorCode());
    }
}
