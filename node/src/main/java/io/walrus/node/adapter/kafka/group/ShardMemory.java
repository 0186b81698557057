package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.OffsetsTopic;
import io.walrus.metadata.WithinShare;
import io.walrus.node.adapter.kafka.api.KafkaRequest;
import io.walrus.node.operation.kafkagroup.StoredOffsets;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Shares;
import io.walrus.node.task.StateMemory;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.jspecify.annotations.Nullable;

/**
 * Limits the heap that the groups of one shard use. At the limit, new members and offsets are
 * refused, while existing members may continue up to twice the limit. Only the coordinator's thread
 * may call, except for {@link #usedRatio}.
 */
final class ShardMemory {

    private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MEMBER_BYTES = 500;

    private final StateMemory share;
    private final StoredOffsets offsets;
    private final ShardTasks tasks;
    private final GroupCoordinatorShard kafka;
    private final LongSupplier clockNanos;

    /** The metadata of classic members, which is in memory long before it is stored. */
    private final Map<String, Map<String, Long>> joinedBytesByGroup = new HashMap<>();

    private final Map<String, Long> reservedBytesByGroup = new HashMap<>();

    /** What the last sweep has found, plus the requests that were admitted since. */
    private Map<String, Long> bytesByUser = new HashMap<>();

    private long joinedBytes;
    private long reservedBytes;
    private long sweptNanos;
    private boolean isClosed;
    private volatile long measuredBytes;
    private volatile Refused refused;

    /** The latest request for which there was no room. */
    private record Refused(long bytes, long nanos) {}

    ShardMemory(
            StateMemory share,
            StoredOffsets offsets,
            ShardTasks tasks,
            GroupCoordinatorShard kafka,
            LongSupplier clockNanos) {
        this.share = share;
        this.offsets = offsets;
        this.tasks = tasks;
        this.kafka = kafka;
        this.clockNanos = clockNanos;
        this.sweptNanos = clockNanos.getAsLong() - SWEEP_NANOS;
        this.refused = new Refused(0, clockNanos.getAsLong() - RECENT_NANOS);
    }

    /** Updates {@link #usedRatio} after a change of the groups. */
    void measure() {
        long bytes = isClosed ? 0 : usedBytes();
        share.add(bytes - measuredBytes);
        measuredBytes = bytes;
    }

    void close() {
        isClosed = true;
        measure();
    }

    /** A refused request counts for a minute, since the groups never quite fill the limit. */
    double usedRatio() {
        Refused latest = refused;
        boolean isRecent = clockNanos.getAsLong() - latest.nanos() < RECENT_NANOS;
        return (double) (measuredBytes + (isRecent ? latest.bytes() : 0)) / share.limitBytes();
    }

    /** Admits a request that adds this many bytes to a group, or returns why it may not. */
    Optional<String> admit(KafkaRequest request, String group, long bytes, boolean isNew) {
        return admit(request.context(), request.rights().chargedUser(), group, bytes, isNew);
    }

    Optional<String> admit(
            RequestContext context, String sender, String group, long bytes, boolean isNew) {
        long limit = isNew ? share.limitBytes() : 2 * share.limitBytes();
        long now = clockNanos.getAsLong();
        boolean isNear = !WithinShare.allows(usedBytes() + bytes, limit - usedBytes() - bytes);
        // Members that have left would otherwise add up until the limit seems to be near.
        if (now - sweptNanos >= (isNear ? SWEEP_NANOS : RECENT_NANOS)) {
            sweptNanos = now;
            forgetFormerMembers(context);
            bytesByUser = offsets.state().bytesByCreator(this::unstoredBytesOf);
        }
        String user = offsets.chargedFor(group, sender);
        Optional<String> refusal = isNear ? refusal(user, bytes, limit) : Optional.empty();
        if (refusal.isPresent()) {
            measure();
            refused = new Refused(bytes, now);
        } else if (!user.equals(Shares.EXEMPT)) {
            offsets.recordCreator(group, user);
            bytesByUser.merge(user, bytes, Long::sum);
        }
        return refusal;
    }

    private Optional<String> refusal(String user, long bytes, long limit) {
        long free =
                Math.min(2 * share.limitBytes(), limit + excessOfAnother(user))
                        - usedBytes()
                        - bytes;
        return free < 0
                ? Optional.of(whyFull())
                : Shares.refusal(Limit.KAFKA_GROUP_MEMORY, user, heldBy(user) + bytes, free);
    }

    /** Existing members can take a user beyond its share, which must not cost others their room. */
    private long excessOfAnother(String user) {
        long largest =
                bytesByUser.keySet().stream()
                        .filter(other -> !other.equals(user))
                        .mapToLong(this::heldBy)
                        .max()
                        .orElse(0);
        long room = Math.max(0, share.limitBytes() - (usedBytes() - largest));
        return largest > heldBy(user) ? Math.max(0, largest - room / 10 * 9) : 0;
    }

    private long heldBy(String user) {
        return Math.min(usedBytes(), bytesByUser.getOrDefault(user, 0L));
    }

    private long unstoredBytesOf(String group) {
        return reservedBytesByGroup.getOrDefault(group, 0L)
                + tasks.bytesOfJoins(group)
                + joinedBytesByGroup.getOrDefault(group, Map.of()).values().stream()
                        .mapToLong(Long::longValue)
                        .sum();
    }

    private String whyFull() {
        return ("the Kafka groups in one partition of %s use about %d KiB, and the request would exceed the limit of"
                        + " %d KiB; delete unused groups, or give the node a larger heap")
                .formatted(OffsetsTopic.NAME, usedBytes() >> 10, share.limitBytes() >> 10);
    }

    /** Counts the bytes of a request until it completes, since the state lacks them until then. */
    <T> CompletionStage<T> reserve(String group, long bytes, CompletionStage<T> request) {
        addReserved(group, bytes);
        return request.whenComplete((result, failure) -> addReserved(group, -bytes));
    }

    private void addReserved(String group, long bytes) {
        if (bytes != 0) {
            reservedBytes += bytes;
            reservedBytesByGroup.merge(group, bytes, ShardMemory::sumUnlessZero);
        }
    }

    /** Merges the counts of a map, so that it keeps no zeros. */
    static @Nullable Long sumUnlessZero(long first, long second) {
        return first + second == 0 ? null : first + second;
    }

    void joined(String group, String member, long metadataBytes) {
        long bytes = MEMBER_BYTES + metadataBytes;
        Long before =
                joinedBytesByGroup
                        .computeIfAbsent(group, name -> new HashMap<>())
                        .put(member, bytes);
        joinedBytes += bytes - (before == null ? 0 : before);
    }

    private long usedBytes() {
        return offsets.state().bytes() + tasks.bytes() + joinedBytes + reservedBytes;
    }

    private void forgetFormerMembers(RequestContext context) {
        for (var group :
                kafka.describeGroups(
                        context, List.copyOf(joinedBytesByGroup.keySet()), Shard.LATEST)) {
            Set<String> members =
                    group.members().stream()
                            .map(member -> member.memberId())
                            .collect(Collectors.toSet());
            joinedBytesByGroup.computeIfPresent(
                    group.groupId(),
                    (name, bytesByMember) -> {
                        bytesByMember.keySet().retainAll(members);
                        return bytesByMember.isEmpty() ? null : bytesByMember;
                    });
        }
        joinedBytes =
                joinedBytesByGroup.values().stream()
                        .flatMap(group -> group.values().stream())
                        .mapToLong(Long::longValue)
                        .sum();
    }
}
