package io.walrus.node.adapter.kafka.group;

import static io.walrus.node.adapter.kafka.group.OneBroker.GROUP;
import static io.walrus.node.adapter.kafka.group.OneBroker.joinRequest;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.buffer.Buffer;
import io.walrus.internal.KafkaGroupRecord;
import io.walrus.node.task.Limit;
import java.util.List;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class ClassicGroupTest {

    @AutoClose private final OneBroker broker = new OneBroker();

    @Test
    void memberSurvivesAMoveUntilItsSessionExpires() {
        JoinGroupResponseData member = broker.joinAndSync();
        broker.move();
        broker.pass(OneBroker.SESSION_MILLIS - 1);
        assertThat(broker.heartbeat(member)).isEqualTo(Errors.NONE);

        broker.pass(OneBroker.SESSION_MILLIS);

        assertThat(broker.heartbeat(member)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void busyCoordinatorStaysUntilADeadMemberHasExpired() {
        JoinGroupResponseData dead = broker.joinAndSync();
        broker.move();
        assertThat(broker.used(Limit.KAFKA_GROUP_MEMBERS)).isEqualTo(0.0001);
        var filler =
                new KafkaGroupRecord.Membership("filler", Buffer.buffer(new byte[33 << 20]), null);
        broker.node
                .offsets
                .stored(OneBroker.PARTITION)
                .thenCompose(log -> log.write(List.of(filler)))
                .toCompletableFuture()
                .join();

        broker.pass(OneBroker.SESSION_MILLIS);
        assertThat(broker.node.rollOvers).isEmpty();
        assertThat(broker.heartbeat(dead)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(broker.used(Limit.KAFKA_GROUP_MEMBERS)).isZero();

        broker.pass(OneBroker.SESSION_MILLIS);
        broker.commit("orders", 0, 1);
        broker.pass(1_000);
        assertThat(broker.node.rollOvers).hasSize(1);
    }

    @Test
    void formerMembersDoNotAddUpToAWarning() {
        for (int member = 0; member < 4; member++) {
            broker.pass(60_000);
            assertThat(join(joinRequest("", OneBroker.BYTES_MAX / 5))).isEqualTo(Errors.NONE);
        }
        broker.groups();

        assertThat(broker.used(Limit.KAFKA_GROUP_MEMORY)).isBetween(0.2, 0.3);
    }

    @Test
    void staticMemberRestartsAfterAMoveWithoutARebalance() {
        JoinGroupRequestData request = joinRequest("", 1).setGroupInstanceId("pod-0");
        var first = broker.send(broker.members::join, request, 9).join();
        var sync =
                new SyncGroupRequestData()
                        .setGroupId(GROUP)
                        .setMemberId(first.memberId())
                        .setGenerationId(first.generationId());
        broker.send(broker.members::sync, sync, 3).join();
        broker.move();

        var restarted = broker.send(broker.members::join, request, 9).join();
        broker.move();

        assertThat(restarted.generationId()).isEqualTo(first.generationId());
        assertThat(broker.heartbeat(restarted)).isEqualTo(Errors.NONE);
        assertThat(broker.heartbeat(first)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void membersThatJoinWithinTheInitialDelayShareTheFirstGeneration() {
        try (var patient = new OneBroker(3_000)) {
            var first = patient.send(patient.members::join, joinRequest("", 1), 3);
            var second = patient.send(patient.members::join, joinRequest("", 1), 3);

            // Kafka waits once more, because a member has joined during the delay.
            patient.pass(3_000);
            patient.pass(3_000);

            assertThat(first.join().members()).hasSize(2);
            assertThat(second.join().generationId()).isEqualTo(1);
        }
    }

    @Test
    void waitingJoinIsSentToTheNextCoordinator() {
        JoinGroupResponseData first = broker.joinAndSync();
        var second = broker.send(broker.members::join, joinRequest("", 1), 3);
        assertThat(broker.heartbeat(first)).isEqualTo(Errors.REBALANCE_IN_PROGRESS);

        broker.move();

        assertThat(Errors.forCode(second.join().errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void closingAnswersAWaitingJoin() {
        JoinGroupResponseData first = broker.joinAndSync();
        var second = broker.send(broker.members::join, joinRequest("", 1), 3);
        broker.heartbeat(first);

        broker.coordinators.close();

        assertThat(Errors.forCode(second.join().errorCode())).isEqualTo(Errors.NOT_COORDINATOR);
        assertThat(broker.heartbeat(first)).isEqualTo(Errors.NOT_COORDINATOR);
    }

    @Test
    void coordinatorWithoutItsLeaseSendsMembersElsewhere() {
        JoinGroupResponseData member = broker.joinAndSync();

        broker.node.hasLease = false;
        assertThat(broker.heartbeat(member)).isEqualTo(Errors.NOT_COORDINATOR);
        var listed = broker.send(broker.admin::list, new ListGroupsRequestData(), 5).join();
        assertThat(Errors.forCode(listed.errorCode())).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);

        broker.node.hasLease = true;
        assertThat(broker.heartbeat(member)).isEqualTo(Errors.NONE);
    }

    @Test
    void invalidJoinsAreRefused() {
        assertThat(join(joinRequest("", 1).setGroupId(""))).isEqualTo(Errors.INVALID_GROUP_ID);
        assertThat(join(joinRequest("", 1).setGroupId("g".repeat(256))))
                .isEqualTo(Errors.INVALID_GROUP_ID);
        assertThat(join(joinRequest("", 1).setSessionTimeoutMs(5_999)))
                .isEqualTo(Errors.INVALID_SESSION_TIMEOUT);
    }

    @Test
    void metadataOfMembersCountsUntilTheyAreGone() {
        int bytes = OneBroker.BYTES_MAX * 2 / 3;
        assertThat(join(joinRequest("", bytes))).isEqualTo(Errors.NONE);
        assertThat(join(joinRequest("", bytes).setGroupId("j")))
                .isEqualTo(Errors.GROUP_MAX_SIZE_REACHED);

        broker.pass(OneBroker.SESSION_MILLIS);

        assertThat(join(joinRequest("", bytes).setGroupId("j"))).isEqualTo(Errors.NONE);
    }

    @Test
    void leavingAnUnknownGroupReportsTheMemberInOldVersions() {
        var request = new LeaveGroupRequestData().setGroupId(GROUP).setMemberId("unknown");

        var response = broker.send(broker.members::leave, request, 1).join();

        assertThat(Errors.forCode(response.errorCode())).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    }

    @Test
    void unreadableMembershipIsDroppedAndOffsetsAreKept() {
        broker.commit("orders", 0, 5);
        JoinGroupResponseData member = broker.joinAndSync();
        var unknownType =
                new KafkaGroupRecord.Membership(
                        GROUP, Buffer.buffer().appendShort((short) 999), Buffer.buffer("?"));
        broker.node
                .offsets
                .stored(OneBroker.PARTITION)
                .thenCompose(log -> log.write(List.of(unknownType)))
                .toCompletableFuture()
                .join();

        broker.move();

        assertThat(broker.heartbeat(member)).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
        assertThat(broker.fetch("orders")).isEqualTo(5L);
        JoinGroupResponseData again = broker.joinAndSync();
        broker.move();
        assertThat(broker.heartbeat(again)).isEqualTo(Errors.NONE);
    }

    private Errors join(JoinGroupRequestData request) {
        return Errors.forCode(broker.send(broker.members::join, request, 3).join().errorCode());
    }
}
