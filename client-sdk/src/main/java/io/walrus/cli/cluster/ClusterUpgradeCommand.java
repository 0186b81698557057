package io.walrus.cli.cluster;

import static io.walrus.cli.output.CliFailure.refused;

import io.vertx.core.json.JsonObject;
import io.walrus.cli.command.Confirmation;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.report.FeatureLevels;
import io.walrus.report.ReportJson;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus cluster upgrade}. */
@CommandLine.Command(
        name = "upgrade",
        description = "Raise the cluster's feature level, which enables the features of a release.",
        footer = {
            "",
            "Restart every node with the new version first. The upgrade needs no further restart, and it cannot be undone."
        })
final class ClusterUpgradeCommand extends ServerCommand implements Runnable {
    /** The lower levels have no command of their own, and are reached by using them. */
    private static final int TARGET_MIN = 5;

    @Mixin private FormatOption output;

    @Option(
            names = "--to",
            paramLabel = "LEVEL",
            description = "The level to move to. Default: the newest.")
    private @Nullable Integer to;

    @Option(
            names = "--dry-run",
            description = "Show what the upgrade would do, without changing anything.")
    private boolean isDryRun;

    @Mixin private Confirmation confirmation;

    @Override
    public void run() {
        ServerConnection connection = connect();
        JsonObject before = levelsOf(connection);
        FeatureLevels levels = ReportJson.read(before, FeatureLevels.class);
        int target = targetIn(levels);
        boolean isJson = output.isJson();
        boolean isUpgraded = false;
        if (!isJson) {
            root().writeLine(plan(levels, target));
        }
        try {
            isUpgraded = upgrade(root(), connection, levels, target);
        } finally {
            if (isJson) {
                JsonObject now = isUpgraded ? levelsOf(connection) : before;
                root().writeJson(now.put("target", target).put("upgraded", isUpgraded));
            }
        }
    }

    private static JsonObject levelsOf(ServerConnection connection) {
        Reply reply = connection.ask(new Command.Health());
        if (reply instanceof Reply.Err err && err.code() != ErrorCode.NO_COMMAND) {
            throw ServerConnection.refused(err);
        }
        JsonObject verdict =
                ClusterHealth.verdictIn(reply)
                        .orElseThrow(
                                () ->
                                        refused(
                                                "this node runs an earlier release; restart every node with the new version first"));
        return ClusterHealth.levelsIn(verdict)
                .orElseThrow(() -> refused("this node is starting or stopping; try again"));
    }

    private int targetIn(FeatureLevels levels) {
        int newest = levels.newest();
        int oldest = Math.max(TARGET_MIN, levels.current());
        if (to == null) {
            return newest;
        }
        if (to != levels.current() && (to < oldest || to > newest)) {
            throw usageError(
                    "--to must be %s, got %d; the cluster is at feature level %d%s"
                            .formatted(
                                    oldest == newest ? newest : "from " + oldest + " to " + newest,
                                    to,
                                    levels.current(),
                                    to < levels.current() ? ", which cannot be lowered" : ""));
        }
        return to;
    }

    private static String plan(FeatureLevels levels, int target) {
        String now = "The cluster is at feature level " + levels.current();
        if (target == levels.current()) {
            return now + (levels.higherLevels().isEmpty() ? ", which is the newest." : ".");
        }
        List<FeatureLevels.Level> steps =
                levels.higherLevels().subList(0, target - levels.current());
        TextTable table = new TextTable().numbers("LEVEL").words("ENABLES");
        steps.forEach(step -> table.row(step.level(), step.enables()));
        var text = new StringBuilder(now + ".\n\n" + table.text() + "\n\n");
        if (!levels.waiting().isEmpty()) {
            text.append(waiting(levels)).append('\n');
        }
        text.append(
                "The level cannot be lowered again. At level %d, no node can join with, or return to, a release before %s."
                        .formatted(target, steps.get(steps.size() - 1).oldestRelease()));
        levels.olderMembers().stream()
                .filter(member -> member.level() < target)
                .map(ClusterUpgradeCommand::describe)
                .forEach(obstacle -> text.append('\n').append(obstacle));
        return text.toString();
    }

    private static String describe(FeatureLevels.Member member) {
        return member.level() == 0
                ? "Node %d is down or runs an earlier release: start it with the new version, or remove it."
                        .formatted(member.node())
                : "Node %d supports only level %d: restart it with the new version."
                        .formatted(member.node(), member.level());
    }

    /** A sentence about the background work that needs a higher level, or an empty string. */
    static String waiting(FeatureLevels levels) {
        List<String> work = levels.waiting();
        return work.isEmpty() ? "" : "Waiting for an upgrade: " + String.join("; ", work) + ".";
    }

    /** The level, and whether a higher one is possible. */
    static String summary(FeatureLevels levels) {
        int current = levels.current();
        if (levels.higherLevels().isEmpty()) {
            return current + " (the newest)";
        }
        return levels.possible() > current
                ? "%d ('%s' can raise it to %d)"
                        .formatted(current, command(levels), levels.possible())
                : current + " (not every node is known to support a higher one)";
    }

    /** The command that raises the level as far as possible. */
    private static String command(FeatureLevels levels) {
        return "walrus cluster upgrade"
                + (levels.possible() < levels.newest() ? " --to " + levels.possible() : "");
    }

    private boolean upgrade(
            WalrusCommand root, ServerConnection connection, FeatureLevels levels, int target) {
        if (target == levels.current()) {
            return false;
        }
        if (target > levels.possible()) {
            String why = "nothing was changed, because not every node supports feature level ";
            throw refused(
                    levels.possible() > levels.current()
                            ? "%s%d; '%s' works now".formatted(why, target, command(levels))
                            : why + target);
        }
        if (isDryRun) {
            root.note("This was a dry run, so nothing was changed.");
            return false;
        }
        confirmation.require(spec(), "permanently moves the cluster to feature level " + target);
        connection.call(new Command.Upgrade(target));
        root.note("The cluster is now at feature level " + target + ".");
        return true;
    }
}
