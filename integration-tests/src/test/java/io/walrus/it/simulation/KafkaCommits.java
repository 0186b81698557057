package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.walrus.node.operation.coordinator.CoordinatorTopic;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongConsumer;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The offset commits of one group, one at a time. Each is unique, so a read shows which one is in
 * effect. That must be the last one that was acknowledged or read, or one whose outcome is still
 * unknown: as in Kafka, a request on an abandoned connection may arrive at any later time.
 */
final class KafkaCommits {

    private record Commit(long offset, String metadata) {}

    /** A commit that was sent at one moment, and known to be in effect at another. */
    private record Confirmed(Commit commit, long sentMoment, long knownMoment) {}

    private final KafkaPartition partition;
    private final String group;

    /** When each commit with an unknown outcome was sent. */
    private final Map<Commit, Long> unknown = new HashMap<>();

    /** The last one is in effect. */
    private final Deque<Confirmed> confirmed =
            new ArrayDeque<>(List.of(new Confirmed(new Commit(-1, ""), 0, 0)));

    private final Map<Commit, KafkaMember.Fenced> fencedCommits = new HashMap<>();
    private int commits;

    /** Is closed after an error, so that the consumer looks for the coordinator again. */
    private Optional<KafkaLink> coordinator = Optional.empty();

    /** Whether the offset has been read since the last error, which may have been a failover. */
    private boolean isVerified;

    /** Whether the last commit found no group. */
    private boolean isGroupMissing;

    private Optional<KafkaMember> member = Optional.empty();
    private LongConsumer onAssigned = offset -> {};

    KafkaCommits(KafkaPartition partition, String group) {
        this.partition = partition;
        this.group = group;
    }

    /**
     * Commits as a member of the group from now on.
     *
     * @param resume receives the committed offset after each join, or -1 if there is none
     */
    KafkaMember subscribe(LongConsumer resume) {
        member = Optional.of(new KafkaMember(partition, group));
        onAssigned = resume;
        return member.get();
    }

    /**
     * Reads the offset after each error, so that no new commit hides the loss of an earlier one.
     */
    Future<?> step(long position) {
        Timeline time = partition.time;
        if (!isVerified || time.chance(0.15)) {
            return verify();
        }
        if (member.flatMap(KafkaMember::identity).isPresent()) {
            KafkaMember joined = member.get();
            if (time.chance(0.2)) {
                return atCoordinator(joined::heartbeat);
            }
            if (joined.fenced().isPresent() && time.chance(0.1)) {
                return commitAsFenced();
            }
            if (time.chance(0.05)) {
                joined.restart();
            } else if (time.chance(0.05)) {
                joined.rebalance();
            }
        }
        return commit(position);
    }

    /** The node that answered the last request, if that succeeded. */
    Optional<Integer> coordinatorId() {
        return coordinator.filter(KafkaLink::isOpen).map(link -> link.nodeId);
    }

    /**
     * Completes with whether the commit was acknowledged. A member that has lost its assignment
     * joins again instead.
     */
    Future<Boolean> commit(long offset) {
        Optional<KafkaMember.Identity> identity = member.flatMap(KafkaMember::identity);
        if (member.isPresent() && identity.isEmpty()) {
            return join(member.get()).map(false);
        }
        var commit = new Commit(offset, "c" + ++commits);
        OffsetCommitRequestData request = requestFor(commit);
        identity.ifPresent(own -> own.sign(request));
        long sentMoment = partition.time.moment();
        return atCoordinator(
                link -> send(link, request).map(code -> committed(commit, sentMoment, code)));
    }

    /**
     * Like {@link #commit}, for a caller that makes no more steps. If a power cut has erased the
     * unsynced group, only a heartbeat tells its member to join again.
     */
    Future<Boolean> commitAtEnd(long offset) {
        if (isGroupMissing
                && isLost(0, Long.MAX_VALUE)
                && member.flatMap(KafkaMember::identity).isPresent()) {
            isGroupMissing = false;
            return atCoordinator(member.get()::heartbeat).map(false);
        }
        return commit(offset);
    }

    private Future<Boolean> join(KafkaMember joining) {
        return atCoordinator(joining::join)
                .compose(isJoined -> isJoined ? verify() : Future.succeededFuture(false))
                .onSuccess(
                        isRead -> {
                            if (isRead) {
                                onAssigned.accept(confirmed.getLast().commit().offset());
                            } else {
                                joining.rebalance();
                            }
                        });
    }

    /**
     * Commits for a member that has been replaced. The commit must be refused, and a later read
     * fails if it shows up. Completes with whether a node answered.
     */
    Future<Boolean> commitAsFenced() {
        KafkaMember.Fenced stale = member.flatMap(KafkaMember::fenced).orElseThrow();
        var commit = new Commit(0, "fenced-" + fencedCommits.size());
        fencedCommits.put(commit, stale);
        OffsetCommitRequestData request = stale.identity().sign(requestFor(commit));
        return atCoordinator(
                link ->
                        send(link, request)
                                .map(
                                        code -> {
                                            partition.expect(
                                                    !code.equals(Optional.of(Errors.NONE.code()))
                                                            || hasLostItsFence(commit),
                                                    () ->
                                                            "a fenced member of "
                                                                    + group
                                                                    + " has committed");
                                            return code.isPresent();
                                        }));
    }

    private boolean hasLostItsFence(Commit commit) {
        KafkaMember.Fenced stale = fencedCommits.get(commit);
        return stale != null && isLost(stale.joinMoment(), stale.replacedMoment());
    }

    private boolean isLost(long fromMoment, long toMoment) {
        return partition.records.clients.lost.hasChange(stateTopicOf(group), fromMoment, toMoment);
    }

    static String stateTopicOf(String group) {
        return CoordinatorTopic.KAFKA_OFFSETS.nameOf(CoordinatorTopic.indexOf(group));
    }

    private OffsetCommitRequestData requestFor(Commit commit) {
        var committed =
                new OffsetCommitRequestData.OffsetCommitRequestPartition()
                        .setPartitionIndex(partition.index)
                        .setCommittedOffset(commit.offset())
                        .setCommittedMetadata(commit.metadata());
        return new OffsetCommitRequestData()
                .setGroupId(group)
                .setTopics(
                        List.of(
                                new OffsetCommitRequestData.OffsetCommitRequestTopic()
                                        .setName(partition.topic)
                                        .setPartitions(List.of(committed))));
    }

    /** Completes with the error code, if a reply arrives. */
    private static Future<Optional<Short>> send(KafkaLink link, OffsetCommitRequestData request) {
        return link.send(request, 9, OffsetCommitResponseData.class)
                .map(
                        reply ->
                                reply.map(
                                        data ->
                                                data.topics()
                                                        .get(0)
                                                        .partitions()
                                                        .get(0)
                                                        .errorCode()));
    }

    private boolean committed(Commit commit, long sentMoment, Optional<Short> errorCode) {
        member.ifPresent(joined -> errorCode.ifPresent(joined::accepts));
        isGroupMissing = errorCode.equals(Optional.of(Errors.GROUP_ID_NOT_FOUND.code()));
        boolean isStored = errorCode.equals(Optional.of(Errors.NONE.code()));
        if (isStored) {
            confirmed.add(new Confirmed(commit, sentMoment, partition.time.moment()));
        } else {
            unknown.put(commit, sentMoment);
        }
        return isStored;
    }

    /** Reads the committed offset and checks it. Completes with whether it could be read. */
    Future<Boolean> verify() {
        var wanted =
                new OffsetFetchRequestData.OffsetFetchRequestTopics()
                        .setName(partition.topic)
                        .setPartitionIndexes(List.of(partition.index));
        var request =
                new OffsetFetchRequestData()
                        .setGroups(
                                List.of(
                                        new OffsetFetchRequestData.OffsetFetchRequestGroup()
                                                .setGroupId(group)
                                                .setTopics(List.of(wanted))));
        return atCoordinator(
                link -> link.send(request, 9, OffsetFetchResponseData.class).map(this::fetched));
    }

    private boolean fetched(Optional<OffsetFetchResponseData> reply) {
        Optional<Commit> found =
                reply.map(data -> data.groups().get(0))
                        .filter(answer -> answer.errorCode() == Errors.NONE.code())
                        .map(answer -> answer.topics().get(0).partitions().get(0))
                        .filter(answer -> answer.errorCode() == Errors.NONE.code())
                        .map(answer -> new Commit(answer.committedOffset(), answer.metadata()));
        found.ifPresent(this::check);
        return found.isPresent();
    }

    private void check(Commit found) {
        isVerified = true;
        Long sentMoment = unknown.remove(found);
        if (sentMoment == null && !isConfirmed(found)) {
            partition.expect(
                    hasLostItsFence(found),
                    () ->
                            "%s went back from %s to %s"
                                    .formatted(group, confirmed.getLast().commit(), found));
            sentMoment = 0L;
        }
        if (sentMoment != null) {
            confirmed.add(new Confirmed(found, sentMoment, partition.time.moment()));
        }
    }

    /** Whether a commit is the latest, or is followed only by lost ones, which are then dropped. */
    private boolean isConfirmed(Commit found) {
        Confirmed last = confirmed.getLast();
        while (!last.commit().equals(found) && isLost(last.sentMoment(), last.knownMoment())) {
            confirmed.removeLast();
            last = confirmed.getLast();
        }
        return last.commit().equals(found);
    }

    private Future<Boolean> atCoordinator(Function<KafkaLink, Future<Boolean>> request) {
        Future<Optional<KafkaLink>> found =
                coordinatorId().isPresent()
                        ? Future.succeededFuture(coordinator)
                        : findCoordinator();
        return found.compose(
                        link -> {
                            coordinator = link;
                            return link.map(request).orElseGet(() -> Future.succeededFuture(false));
                        })
                .compose(isDone -> isDone ? Future.succeededFuture(true) : backOff());
    }

    private Future<Optional<KafkaLink>> findCoordinator() {
        KafkaLink any = partition.connectToAny();
        return any.send(
                        new FindCoordinatorRequestData().setKey(group),
                        3,
                        FindCoordinatorResponseData.class)
                .compose(
                        reply ->
                                partition.redirect(
                                        any, reply.map(FindCoordinatorResponseData::nodeId)));
    }

    private Future<Boolean> backOff() {
        isVerified = false;
        coordinator.ifPresent(KafkaLink::close);
        return partition.records.clients.sleep(KafkaPartition.BACKOFF_MILLIS).map(false);
    }
}
