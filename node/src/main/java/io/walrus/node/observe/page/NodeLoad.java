package io.walrus.node.observe.page;

import io.vertx.core.json.JsonObject;
import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.segment.RefusedException;
import io.walrus.node.task.DiskUsage;
import io.walrus.node.task.RebalanceReport;
import io.walrus.protocol.Reply;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A member's disk usage and its progress in rebalancing. A figure is null if the member does not
 * know it, or runs a release that does not report it.
 */
public record NodeLoad(
        @Nullable Long storedBytes,
        @Nullable Long logicalBytes,
        @Nullable Long freeBytes,
        @Nullable Long pendingBytes,
        @Nullable Long pendingLeaders,
        @Nullable Long movedBytes,
        @Nullable String waitingFor) {

    /** Returns this node's own figures. */
    static NodeLoad of(NodeStatus status) {
        Optional<DiskUsage> disk = Optional.ofNullable(status.disks().get(status.facts().nodeId()));
        RebalanceReport rebalancing = status.rebalancing();
        return new NodeLoad(
                disk.map(DiskUsage::storedBytes).orElse(null),
                disk.map(DiskUsage::logicalBytes).orElse(null),
                disk.map(DiskUsage::freeBytes).orElse(null),
                rebalancing.pendingBytes(),
                rebalancing.pendingLeaders(),
                rebalancing.movedBytes(),
                rebalancing.waitingFor().isEmpty() ? null : rebalancing.waitingFor());
    }

    /** Reads another member's reply to METRICS, and throws if that is an error. */
    public static NodeLoad in(Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw new RefusedException(err);
        }
        var metrics = new JsonObject(((Reply.Json) reply).text());
        JsonObject rebalance = metrics.getJsonObject("rebalance", new JsonObject());
        return new NodeLoad(
                metrics.getLong("stored_bytes"),
                metrics.getLong("logical_bytes", metrics.getLong("stored_bytes")),
                metrics.getLong("disk_free_bytes"),
                rebalance.getLong("pending_bytes"),
                rebalance.getLong("pending_leaders"),
                rebalance.getLong("moved_bytes"),
                rebalance.getString("waiting_for"));
    }
}
