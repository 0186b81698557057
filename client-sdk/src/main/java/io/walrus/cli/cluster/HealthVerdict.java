package io.walrus.cli.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.HealthStatus;
import io.walrus.protocol.Reply;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A node's reply to HEALTH.
 *
 * @param partlyChecked the nodes that run an earlier release, which does not report all faults
 * @param levels empty if the node runs an earlier release or is not serving
 * @param notes what an operator should know, although it does not affect the verdict
 */
record HealthVerdict(
        List<Reason> reasons,
        List<Integer> partlyChecked,
        int topics,
        int partitions,
        Optional<FeatureLevels> levels,
        List<String> notes) {

    /**
     * One reason for which the cluster is not healthy.
     *
     * @param verdict the verdict that it leads to
     * @param failsCheck whether it makes {@code cluster health} exit with 1
     * @param node the node that it is about; 0 for the whole cluster
     */
    record Reason(
            String code, String verdict, boolean failsCheck, int node, long count, String message) {

        /** A reason that the command line has found itself. */
        static Reason of(HealthCode code, int node, long count, String message) {
            return new Reason(
                    code.label(), code.status().label(), code.failsCheck(), node, count, message);
        }

        private static Reason of(JsonObject json) {
            return new Reason(
                    json.getString("code"),
                    json.getString("verdict"),
                    json.getBoolean("fails_check"),
                    json.getInteger("node", 0),
                    json.getLong("count"),
                    json.getString("message"));
        }

        JsonObject json() {
            var json =
                    new JsonObject()
                            .put("code", code)
                            .put("verdict", verdict)
                            .put("fails_check", failsCheck)
                            .put("count", count)
                            .put("message", message);
            return node == 0 ? json : json.put("node", node);
        }
    }

    /** Empty if the reply has no verdict, as from an earlier release. */
    static Optional<HealthVerdict> in(Reply reply) {
        if (!(reply instanceof Reply.Json text)) {
            return Optional.empty();
        }
        JsonObject json = ServerConnection.json(text);
        if (!json.containsKey("verdict")) {
            return Optional.empty();
        }
        return Optional.of(
                new HealthVerdict(
                        json.getJsonArray("reasons").stream()
                                .map(reason -> Reason.of((JsonObject) reason))
                                .toList(),
                        json.getJsonArray("partly_checked", new JsonArray()).stream()
                                .map(node -> ((Number) node).intValue())
                                .toList(),
                        json.getInteger("topics"),
                        json.getInteger("partitions"),
                        Optional.ofNullable(json.getJsonObject("feature_level"))
                                .map(FeatureLevels::new),
                        json.getJsonArray("notes", new JsonArray()).stream()
                                .map(String::valueOf)
                                .toList()));
    }

    /** The worst verdict among the reasons. */
    String word() {
        if (reasons.isEmpty()) {
            return HealthStatus.HEALTHY.label();
        }
        return reasons.stream()
                        .allMatch(reason -> reason.verdict().equals(HealthStatus.DEGRADED.label()))
                ? HealthStatus.DEGRADED.label()
                : HealthStatus.FAILING.label();
    }

    /** The messages of the reasons that fail the check. */
    List<String> problems() {
        return reasons.stream().filter(Reason::failsCheck).map(Reason::message).toList();
    }

    Stream<Reason> withCode(HealthCode code) {
        return reasons.stream().filter(reason -> reason.code().equals(code.label()));
    }

    HealthVerdict plus(List<Reason> more) {
        return new HealthVerdict(
                Stream.concat(reasons.stream(), more.stream()).toList(),
                partlyChecked,
                topics,
                partitions,
                levels,
                notes);
    }
}
