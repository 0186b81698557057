package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.metadata.OffsetsTopic;
import io.walrus.protocol.BackupCommand;
import io.walrus.protocol.Command;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * A consumer's membership in a classic group, one request at a time.
 *
 * <p>Kafka's coordinator gives members random ids and visits them in hash order, so a group with
 * several members would make a run irreproducible. This member is static: after a restart it
 * replaces its predecessor, and the group never has two.
 */
final class KafkaMember {

    private static final String INSTANCE = "instance";
    private static final int SESSION_MILLIS = 6_000;
    private static final int REBALANCE_MILLIS = 3_000;

    /** What a member signs its commits with. */
    record Identity(String memberId, int generation) {
        OffsetCommitRequestData sign(OffsetCommitRequestData request) {
            return request.setMemberId(memberId)
                    .setGroupInstanceId(INSTANCE)
                    .setGenerationIdOrMemberEpoch(generation);
        }
    }

    /** An identity that was requested at one moment, and known to be replaced at another. */
    record Fenced(Identity identity, long joinMoment, long replacedMoment) {}

    private final KafkaPartition partition;
    private final String group;
    private final byte[] assignment;
    private String memberId = "";
    private boolean isJoined;
    private Optional<Identity> latest = Optional.empty();
    private Optional<Fenced> fenced = Optional.empty();
    private long joinMoment;
    private long latestJoinMoment;

    KafkaMember(KafkaPartition partition, String group) {
        this.partition = partition;
        this.group = group;
        this.assignment = new byte[] {(byte) partition.index};
    }

    /** Removes the random part of member ids from a line of the trace. */
    static String withoutIds(String line) {
        return line.replaceAll(INSTANCE + "-[\\w-]+", INSTANCE);
    }

    /** Whether the reply is a hash of entries that may contain the random part of a member id. */
    static boolean hashesIds(Command command) {
        return command.unpinned() instanceof BackupCommand.Digest digest
                && OffsetsTopic.isOne(digest.topic());
    }

    /** Empty while the member has to join. */
    Optional<Identity> identity() {
        return latest.filter(known -> isJoined);
    }

    /** An earlier identity, which the coordinator has replaced. */
    Optional<Fenced> fenced() {
        return fenced;
    }

    /** The next join starts a new generation. */
    void rebalance() {
        isJoined = false;
    }

    /** The next join is that of a new process. */
    void restart() {
        memberId = "";
        isJoined = false;
    }

    /** Completes with whether the member has joined and received its assignment. */
    Future<Boolean> join(KafkaLink link) {
        joinMoment = partition.time.moment();
        var request =
                new JoinGroupRequestData()
                        .setGroupId(group)
                        .setMemberId(memberId)
                        .setGroupInstanceId(INSTANCE)
                        .setProtocolType("simulation")
                        .setSessionTimeoutMs(SESSION_MILLIS)
                        .setRebalanceTimeoutMs(REBALANCE_MILLIS);
        request.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setName("all"));
        return link.send(request, 5, JoinGroupResponseData.class)
                .compose(
                        reply ->
                                reply.filter(joined -> accepts(joined.errorCode()))
                                        .map(joined -> sync(link, joined))
                                        .orElseGet(() -> Future.succeededFuture(false)));
    }

    private Future<Boolean> sync(KafkaLink link, JoinGroupResponseData joined) {
        memberId = joined.memberId();
        var identity = new Identity(memberId, joined.generationId());
        var request =
                new SyncGroupRequestData()
                        .setGroupId(group)
                        .setMemberId(memberId)
                        .setGroupInstanceId(INSTANCE)
                        .setGenerationId(identity.generation())
                        .setAssignments(
                                List.of(
                                        new SyncGroupRequestData.SyncGroupRequestAssignment()
                                                .setMemberId(memberId)
                                                .setAssignment(assignment)));
        return link.send(request, 3, SyncGroupResponseData.class)
                .map(
                        reply -> {
                            reply.filter(synced -> accepts(synced.errorCode()))
                                    .ifPresent(synced -> begin(identity, synced.assignment()));
                            return isJoined;
                        });
    }

    private void begin(Identity identity, byte[] assigned) {
        partition.expect(
                Arrays.equals(assigned, assignment),
                () -> "%s got the assignment %s".formatted(group, Arrays.toString(assigned)));
        if (latest.filter(before -> !before.equals(identity)).isPresent()) {
            fenced =
                    Optional.of(
                            new Fenced(latest.get(), latestJoinMoment, partition.time.moment()));
        }
        latestJoinMoment = joinMoment;
        latest = Optional.of(identity);
        isJoined = true;
    }

    /** Completes with whether the member is still in its generation. */
    Future<Boolean> heartbeat(KafkaLink link) {
        var request =
                new HeartbeatRequestData()
                        .setGroupId(group)
                        .setMemberId(memberId)
                        .setGroupInstanceId(INSTANCE)
                        .setGenerationId(identity().orElseThrow().generation());
        return link.send(request, 3, HeartbeatResponseData.class)
                .map(reply -> reply.filter(data -> accepts(data.errorCode())).isPresent());
    }

    /** Reacts to the error code of a reply, and returns whether it reports a success. */
    boolean accepts(short errorCode) {
        Errors error = Errors.forCode(errorCode);
        if (error == Errors.UNKNOWN_MEMBER_ID || error == Errors.FENCED_INSTANCE_ID) {
            restart();
        } else if (error == Errors.ILLEGAL_GENERATION || error == Errors.REBALANCE_IN_PROGRESS) {
            rebalance();
        }
        return error == Errors.NONE;
    }
}
