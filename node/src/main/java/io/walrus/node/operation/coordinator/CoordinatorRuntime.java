package io.walrus.node.operation.coordinator;

import io.walrus.metadata.MetadataService;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.metadata.SegmentState;
import io.walrus.metadata.TopicMetadata;
import io.walrus.metadata.ViewChange;
import io.walrus.metadata.lease.LeaseHolder;
import io.walrus.node.operation.topic.StateReplicas;
import io.walrus.node.storage.format.StoredSegment;
import io.walrus.node.task.Limit;
import io.walrus.node.task.Limits.Usages;
import io.walrus.node.task.MaintainedPart;
import io.walrus.node.task.Scheduler;
import io.walrus.node.task.StateMemory;
import io.walrus.node.task.TopicFailure;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Runs all coordinators of one node. Any thread may call; nothing blocks. */
public final class CoordinatorRuntime implements MaintainedPart {

    final MetadataService metadata;
    final CoordinatorNode node;
    final Scheduler scheduler;

    private final LeaseHolder self;
    private final StateReplicas replicas;

    private final List<Terms<?>> kinds = new CopyOnWriteArrayList<>();

    public CoordinatorRuntime(
            LeaseHolder self, MetadataService metadata, CoordinatorNode node, Scheduler scheduler) {
        this.self = self;
        this.metadata = metadata;
        this.node = node;
        this.scheduler = scheduler;
        this.replicas = new StateReplicas(metadata, this::isLedHere, scheduler);
    }

    public StateReplicas replicas() {
        return replicas;
    }

    /** Adds a kind of coordinator. */
    public <C extends Coordinator> Terms<C> newTerms(Terms.Limits limits, StateMemory memory) {
        var terms = new Terms<C>(this, limits, memory);
        kinds.add(terms);
        return terms;
    }

    /** Returns whether this node leads the open segment of a topic. */
    public boolean isLedHere(TopicMetadata topic) {
        return isOpenHere(topic.lastSegment());
    }

    /** Returns whether this node leads a topic and holds its lease at this moment. */
    public boolean hasLease(TopicMetadata topic) {
        return segmentLedHere(topic).filter(node::leads).isPresent();
    }

    Optional<StoredSegment> segmentLedHere(TopicMetadata topic) {
        return isLedHere(topic)
                ? Optional.of(StoredSegment.of(topic, topic.lastSegment().number()))
                : Optional.empty();
    }

    boolean isOpenHere(SegmentMetadata segment) {
        return segment.state() == SegmentState.OPEN && self.opened(segment);
    }

    /** Wakes the terms whose topics have changed. Those whose segment is closed then end. */
    @Override
    public void onChange(ViewChange change) {
        kinds.forEach(terms -> terms.onChange(change));
        replicas.onChange(change);
    }

    /**
     * Returns the loads that cannot succeed or have failed more than once, for the health check.
     */
    public List<TopicFailure> failedLoads() {
        return kinds.stream()
                .flatMap(Terms::failedLoads)
                .sorted(Comparator.comparing(TopicFailure::topic))
                .toList();
    }

    /** Adds the use of the limits of all coordinators. */
    public void measure(Usages usages) {
        for (Terms<?> kind : kinds) {
            usages.add(Limit.GROUP_MEMORY, kind.memory.usedRatio());
            kind.loaded().forEach(coordinator -> coordinator.measure(usages));
        }
    }

    /** Ends the background work of all terms. */
    @Override
    public void stop() {
        kinds.forEach(Terms::stop);
        replicas.stop();
    }
}
