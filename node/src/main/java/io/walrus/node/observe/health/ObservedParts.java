package io.walrus.node.observe.health;

import io.walrus.node.operation.coordinator.CoordinatorRuntime;
import io.walrus.node.operation.cursor.NamedCursors;
import io.walrus.node.operation.group.Groups;
import io.walrus.node.operation.transaction.Transactions;
import io.walrus.node.routing.FailingRequests;
import io.walrus.node.segment.compaction.Cleaner;
import io.walrus.node.segment.replica.Rebalancer;
import io.walrus.node.segment.replica.Replication;
import io.walrus.node.segment.replica.SegmentPacker;
import io.walrus.node.segment.retention.NodeSurvey;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.node.storage.keys.KeyIndex;
import io.walrus.node.task.Limits;
import io.walrus.node.task.Stalls;

/** The parts of the data plane whose state appears in health checks, reports and metrics. */
public record ObservedParts(
        Stalls stalls,
        Limits limits,
        FailingRequests failingRequests,
        NodeSurvey survey,
        Replication replication,
        Rebalancer rebalancer,
        SegmentPacker packer,
        Cleaner cleaner,
        Scrubber scrubber,
        CoordinatorRuntime coordinators,
        Groups groups,
        Transactions transactions,
        NamedCursors namedCursors,
        KeyIndex keys) {}
