package io.walrus.node.observe.page;

import io.walrus.node.observe.status.NodeStatus;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.Reply;
import io.walrus.report.MetricsReport;
import io.walrus.report.RebalanceReport;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.Inline;
import io.walrus.text.JsonText;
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
        @Nullable String waitingFor)
        implements Inline {

    /** Returns this node's own figures. */
    static NodeLoad of(NodeStatus status) {
        return of(status.conditions(), Optional.of(status.rebalancing()));
    }

    /** Reads another member's reply to METRICS, and throws if that is an error. */
    public static NodeLoad in(Reply reply) {
        if (reply instanceof Reply.Err err) {
            throw new RefusedException(err);
        }
        var metrics =
                ReportJson.read(
                        JsonText.parseObject(((Reply.Json) reply).text()), MetricsReport.class);
        return of(metrics.host(), metrics.rebalance());
    }

    private static NodeLoad of(MetricsReport.Host host, Optional<RebalanceReport> work) {
        return new NodeLoad(
                host.storedBytes().orElse(null),
                host.logicalBytes().or(host::storedBytes).orElse(null),
                host.diskFreeBytes().orElse(null),
                work.map(RebalanceReport::pendingBytes).orElse(null),
                work.map(RebalanceReport::pendingLeaders).orElse(null),
                work.map(RebalanceReport::movedBytes).orElse(null),
                work.map(RebalanceReport::waitingFor).filter(why -> !why.isEmpty()).orElse(null));
    }
}
