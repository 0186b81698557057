package io.walrus.cli.cluster;

import io.vertx.core.json.JsonObject;
import java.util.List;

/** The cluster's feature level and the higher ones, as a node reports them in HEALTH. */
record FeatureLevels(JsonObject json) {

    int current() {
        return json.getInteger("current");
    }

    int newest() {
        return current() + higher().size();
    }

    /** The highest level to which the members allow an upgrade, or else the current one. */
    int possible() {
        return json.getInteger("possible");
    }

    List<JsonObject> higher() {
        return rows("higher_levels");
    }

    /** One sentence for each member that prevents an upgrade to this level. */
    List<String> obstaclesTo(int level) {
        return rows("older_members").stream()
                .filter(member -> member.getInteger("level") < level)
                .map(FeatureLevels::describe)
                .toList();
    }

    private static String describe(JsonObject member) {
        int node = member.getInteger("node");
        int level = member.getInteger("level");
        return level == 0
                ? "Node %d is down or runs an earlier release: start it with the new version, or remove it."
                        .formatted(node)
                : "Node %d supports only level %d: restart it with the new version."
                        .formatted(node, level);
    }

    /** A sentence about the background work that needs a higher level, or an empty string. */
    String waiting() {
        List<String> work = json.getJsonArray("waiting").stream().map(String::valueOf).toList();
        return work.isEmpty() ? "" : "Waiting for an upgrade: " + String.join("; ", work) + ".";
    }

    /** The level, and whether a higher one is possible. */
    String summary() {
        if (higher().isEmpty()) {
            return current() + " (the newest)";
        }
        return possible() > current()
                ? "%d ('%s' can raise it to %d)".formatted(current(), command(), possible())
                : current() + " (not every node is known to support a higher one)";
    }

    /** The command that raises the level as far as possible. */
    String command() {
        return "walrus cluster upgrade" + (possible() < newest() ? " --to " + possible() : "");
    }

    private List<JsonObject> rows(String key) {
        return json.getJsonArray(key).stream().map(JsonObject.class::cast).toList();
    }
}
