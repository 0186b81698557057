package io.walrus.node.observe.health;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.metadata.FeatureLevel;
import io.walrus.node.task.Stalls;
import io.walrus.protocol.HealthCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * What only one node knows about itself. Nodes send it to each other in reply to HEALTH.
 *
 * @param metadataLeader the leader that it knows; 0 if none
 * @param laggingSegments the open segments that lack a replica only because a follower lags
 * @param isComplete false for an earlier release, which does not report all of its faults
 * @param featureLevel the highest level that it supports; 0 if that is not known
 * @param waitingForUpgrade its background work that needs a higher level
 * @param setAsideSegments the number of segments of which it has set entries aside
 */
public record NodeCondition(
        int id,
        int metadataLeader,
        boolean hasLease,
        long laggingSegments,
        List<HealthReason> faults,
        boolean isComplete,
        int featureLevel,
        List<String> waitingForUpgrade,
        int setAsideSegments) {

    private static final Set<HealthCode> WRITE_FAULTS =
            Set.of(HealthCode.LOG_FAILED, HealthCode.DISK_FULL, HealthCode.DISK_HANGS);

    /** The condition of a node that has not reported its feature level. */
    NodeCondition(
            int id,
            int metadataLeader,
            boolean hasLease,
            long laggingSegments,
            List<HealthReason> faults,
            boolean isComplete) {
        this(id, metadataLeader, hasLease, laggingSegments, faults, isComplete, 0, List.of(), 0);
    }

    /** Fills in a missing feature level from what the members last said on their Raft ports. */
    public NodeCondition withLevelFrom(Map<Integer, Integer> lastSaid) {
        int said = lastSaid.getOrDefault(id, 0);
        // A node that was downgraded may not have said so to this one.
        boolean isOutdated = !isComplete && said >= FeatureLevel.RECOVERY;
        return featureLevel > 0 || isOutdated
                ? this
                : new NodeCondition(
                        id,
                        metadataLeader,
                        hasLease,
                        laggingSegments,
                        faults,
                        isComplete,
                        said,
                        waitingForUpgrade,
                        setAsideSegments);
    }

    /** The condition of a node that has not answered. */
    public static NodeCondition down(int id, String cause) {
        return new NodeCondition(
                id, 0, false, 0, List.of(HealthReason.of(HealthCode.NODE_DOWN, id, cause)), true);
    }

    boolean isUp() {
        return faults.stream().noneMatch(fault -> fault.code() == HealthCode.NODE_DOWN);
    }

    boolean hasWriteFault() {
        return faults.stream().anyMatch(fault -> WRITE_FAULTS.contains(fault.code()));
    }

    public boolean canWrite() {
        return hasLease && !hasWriteFault();
    }

    /** The reply to another node's HEALTH. */
    public String toJson() {
        var rows = new JsonArray();
        for (HealthReason fault : faults) {
            rows.add(
                    new JsonObject()
                            .put("code", fault.code().label())
                            .put("count", fault.count())
                            .put("topic", fault.topic())
                            .put("detail", fault.detail()));
        }
        return new JsonObject()
                .put("id", id)
                .put("metadata_leader", metadataLeader)
                .put("has_lease", hasLease)
                .put("lagging_segments", laggingSegments)
                .put("faults", rows)
                .put("feature_level", featureLevel)
                .put("waiting_for_upgrade", new JsonArray(waitingForUpgrade))
                .put("set_aside_segments", setAsideSegments)
                .encode();
    }

    public static NodeCondition fromJson(JsonObject json) {
        int id = json.getInteger("id");
        return new NodeCondition(
                id,
                json.getInteger("metadata_leader"),
                json.getBoolean("has_lease"),
                json.getLong("lagging_segments"),
                json.getJsonArray("faults").stream()
                        .map(row -> faultIn((JsonObject) row, id))
                        .toList(),
                true,
                json.getInteger("feature_level", 0),
                json.getJsonArray("waiting_for_upgrade", new JsonArray()).stream()
                        .map(String::valueOf)
                        .toList(),
                json.getInteger("set_aside_segments", 0));
    }

    private static HealthReason faultIn(JsonObject row, int node) {
        String label = row.getString("code");
        return HealthCode.labelled(label)
                .map(
                        code ->
                                new HealthReason(
                                        code,
                                        node,
                                        row.getLong("count"),
                                        row.getString("topic"),
                                        row.getString("detail")))
                .orElseGet(() -> HealthReason.of(HealthCode.OTHER, node, label));
    }

    /** Reads what a release without HEALTH reports in its METRICS. */
    public static NodeCondition fromMetrics(JsonObject metrics) {
        int id = metrics.getInteger("id");
        int leader = metrics.getInteger("current_leader", 0);
        List<HealthReason> faults = new ArrayList<>();
        if (metrics.getBoolean("disk_full", false)) {
            faults.add(HealthReason.of(HealthCode.DISK_FULL, id));
        }
        JsonArray stalls =
                metrics.getJsonObject("stalled", new JsonObject())
                        .getJsonArray("longest", new JsonArray());
        faults.addAll(
                LocalFaults.ofStalls(
                        id, stalls.stream().map(row -> stallIn((JsonObject) row)).toList()));
        long lagging =
                metrics.getJsonObject("replicas", new JsonObject()).getLong("lagging_segments", 0L);
        return new NodeCondition(id, leader, leader > 0, lagging, faults, false);
    }

    private static Stalls.Stall stallIn(JsonObject row) {
        return new Stalls.Stall(
                Stalls.Kind.valueOf(row.getString("operation").toUpperCase(Locale.ROOT)),
                row.getString("topic"),
                row.getInteger("segment"),
                row.getLong("millis"),
                row.getString("cause"));
    }
}
