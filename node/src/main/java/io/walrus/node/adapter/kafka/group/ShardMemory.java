package io.walrus.node.adapter.kafka.group;

import io.walrus.metadata.OffsetsTopic;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;

/**
 * Limits the heap that the groups of one shard use. At the limit, new members and offsets are
 * refused, while existing members may continue up to twice the limit. Only the coordinator's thread
 * may call, except for {@link #usedRatio}.
 */
final class ShardMemory {

    private static final long SWEEP_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RECENT_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final int MEMBER_BYTES = 500;

    private final long bytesMax;
    private final LongSupplier stateBytes;
    private final GroupCoordinatorShard kafka;
    private final LongSupplier clockNanos;

    /** The metadata of classic members, which is in memory long before it is stored. */
    private final Map<String, Map<String, Long>> joinedBytesByGroup = new HashMap<>();

    private long joinedBytes;
    private long reservedBytes;
    private long sweptNanos;
    private volatile long measuredBytes;
    private volatile Refused refused;

    /** The latest request for which there was no room. */
    private record Refused(long bytes, long nanos) {}

    ShardMemory(
            long bytesMax,
            LongSupplier stateBytes,
            GroupCoordinatorShard kafka,
            LongSupplier clockNanos) {
        this.bytesMax = bytesMax;
        this.stateBytes = stateBytes;
        this.kafka = kafka;
        this.clockNanos = clockNanos;
        this.sweptNanos = clockNanos.getAsLong() - SWEEP_NANOS;
        this.refused = new Refused(0, clockNanos.getAsLong() - RECENT_NANOS);
    }

    /** Updates {@link #usedRatio} after a change of the groups. */
    void measure() {
        measuredBytes = usedBytes();
    }

    /** A refused request counts for a minute, since the groups never quite fill the limit. */
    double usedRatio() {
        Refused latest = refused;
        boolean isRecent = clockNanos.getAsLong() - latest.nanos() < RECENT_NANOS;
        return (double) (measuredBytes + (isRecent ? latest.bytes() : 0)) / bytesMax;
    }

    /** Returns whether a request may add this many bytes. */
    boolean hasRoom(long bytes, boolean isNew, RequestContext context) {
        long limit = isNew ? bytesMax : 2 * bytesMax;
        long now = clockNanos.getAsLong();
        // Members that have left would otherwise add up until the limit seems to be near.
        if (now - sweptNanos >= (usedBytes() + bytes > limit ? SWEEP_NANOS : RECENT_NANOS)) {
            sweptNanos = now;
            forgetFormerMembers(context);
        }
        if (usedBytes() + bytes <= limit) {
            return true;
        }
        measure();
        refused = new Refused(bytes, now);
        return false;
    }

    String refusal() {
        return ("the Kafka groups in one partition of %s use about %d KiB, and the request would exceed the limit of"
                        + " %d KiB; delete unused groups, or give the node a larger heap")
                .formatted(OffsetsTopic.NAME, usedBytes() >> 10, bytesMax >> 10);
    }

    /** Counts the bytes of a request until it completes, since the state lacks them until then. */
    <T> CompletionStage<T> reserve(long bytes, CompletionStage<T> request) {
        reservedBytes += bytes;
        return request.whenComplete((result, failure) -> reservedBytes -= bytes);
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
        return stateBytes.getAsLong() + joinedBytes + reservedBytes;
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
