package io.walrus.node.observe;

import io.walrus.metadata.ClusterMetadata;
import io.walrus.node.routing.DataPlane;
import io.walrus.node.storage.SegmentStore;
import io.walrus.node.storage.StoredSegment;
import io.walrus.node.storage.WriteFault;
import io.walrus.node.task.Stalls;
import io.walrus.node.task.TopicFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Collects the faults that a node's parts have recorded. It touches neither disk nor network. */
final class LocalFaults {

    private LocalFaults() {}

    static List<HealthReason> of(
            int node, ClusterMetadata view, DataPlane plane, SegmentStore store) {
        List<HealthReason> faults = new ArrayList<>(ofStalls(node, plane.stalls()));
        store.writeFault().ifPresent(fault -> faults.add(HealthReason.of(codeOf(fault), node)));
        List<TopicFailure> loads =
                Stream.concat(
                                plane.groups().failedLoads().stream(),
                                plane.committedOffsets().failedLoads().stream())
                        .toList();
        Stream.of(
                        summary(
                                HealthCode.GROUP_STATE_LOST,
                                node,
                                loads.stream().filter(TopicFailure::isFinal)),
                        summary(
                                HealthCode.GROUP_NOT_LOADED,
                                node,
                                loads.stream().filter(load -> !load.isFinal())),
                        summary(
                                HealthCode.REQUESTS_FAILING,
                                node,
                                plane.router().failing().stream()),
                        summary(
                                HealthCode.ENTRIES_UNREADABLE,
                                node,
                                damage(node, view, store).filter(TopicFailure::isFinal)),
                        summary(
                                HealthCode.REPLICAS_DAMAGED,
                                node,
                                damage(node, view, store).filter(one -> !one.isFinal())))
                .forEach(reason -> reason.ifPresent(faults::add));
        return faults;
    }

    private static HealthCode codeOf(WriteFault fault) {
        return switch (fault) {
            case LOG_FAILED -> HealthCode.LOG_FAILED;
            case DISK_FULL -> HealthCode.DISK_FULL;
            case DISK_HANGS -> HealthCode.DISK_HANGS;
        };
    }

    /** A stalled copy blocks no client, unlike a stalled seal or rollover. */
    static List<HealthReason> ofStalls(int node, List<Stalls.Stall> stalls) {
        return Stream.of(
                        summary(
                                HealthCode.SEAL_STALLED,
                                node,
                                stalls.stream()
                                        .filter(stall -> stall.kind() != Stalls.Kind.COPY)
                                        .map(LocalFaults::failureOf)),
                        summary(
                                HealthCode.COPY_STALLED,
                                node,
                                stalls.stream()
                                        .filter(stall -> stall.kind() == Stalls.Kind.COPY)
                                        .map(LocalFaults::failureOf)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static TopicFailure failureOf(Stalls.Stall stall) {
        return new TopicFailure(
                stall.topic(),
                "segment %d of %s has made no progress for %d s: %s"
                        .formatted(
                                stall.segment(),
                                stall.topic(),
                                stall.millis() / 1_000,
                                stall.cause()),
                false);
    }

    private static Stream<TopicFailure> damage(int node, ClusterMetadata view, SegmentStore store) {
        return Stream.concat(
                store.replicas().damaged().stream()
                        .flatMap(segment -> damageTo(segment, node, view).stream()),
                store.replicas().cursors().damaged().stream()
                        .filter(topic -> topic.isIn(view))
                        .map(
                                topic ->
                                        new TopicFailure(
                                                topic.name(),
                                                "the shared cursor of " + topic,
                                                false)));
    }

    /** Damage to a copy that the cluster does not count on is harmless. */
    private static Optional<TopicFailure> damageTo(
            StoredSegment segment, int node, ClusterMetadata view) {
        return segment.knownIn(view)
                .filter(known -> !known.isSealedEmpty())
                .map(known -> known.holders(view))
                .filter(holders -> holders.contains(node))
                .map(
                        holders ->
                                new TopicFailure(
                                        segment.topic().name(),
                                        segment.toString(),
                                        holders.size() == 1));
    }

    /** One reason for all the failures, with the first as its example. */
    private static Optional<HealthReason> summary(
            HealthCode code, int node, Stream<TopicFailure> failures) {
        List<TopicFailure> all = failures.toList();
        return all.stream()
                .findFirst()
                .map(
                        first ->
                                new HealthReason(
                                        code, node, all.size(), first.topic(), first.cause()));
    }
}
