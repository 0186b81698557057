package io.walrus.cli.cluster;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.walrus.cli.connection.ServerOptions;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.OutputFormat;
import io.walrus.cli.output.TextTable;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus cluster health}. */
@CommandLine.Command(
        name = "health",
        description =
                "Check every node, topic and partition, and report whether the cluster is healthy.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "The verdict is healthy, degraded or failing. The exit code is 1 if the cluster is failing,"
                    + " a node is down or cannot write, or a repair has stalled. It is 0 for a degraded"
                    + " cluster in which every node works."
        })
final class ClusterHealthCommand implements Callable<Integer> {

    @ParentCommand private ClusterCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Mixin private FormatOption output;

    @Override
    public Integer call() {
        ClusterHealth health = ClusterHealth.ask(group.root().connect(spec.commandLine(), server));
        group.root().writeLine(output.format() == OutputFormat.JSON ? json(health) : table(health));
        return health.passes() ? ExitCode.OK : ExitCode.REFUSED;
    }

    private static String table(ClusterHealth health) {
        TextTable table =
                new TextTable()
                        .numbers("NODE")
                        .words("CLIENTS")
                        .words("ANSWERS")
                        .words("ROLE")
                        .numbers("LEADER")
                        .numbers("TERM")
                        .numbers("APPLIED");
        for (ClusterHealth.NodeAnswer node : health.nodes()) {
            ClusterView view = node.view();
            table.row(
                    node.id(),
                    node.address(),
                    view == null ? "no" : "yes",
                    view == null ? null : view.roleOf(node.id(), view.role()),
                    view == null ? null : view.leader(),
                    view == null ? null : view.term(),
                    view == null ? null : view.appliedIndex());
        }
        String findings = findings(health.verdict());
        return table.text()
                + (findings.isEmpty() ? "\n" : "\n\n" + findings + "\n")
                + health.sentence();
    }

    private static String findings(HealthVerdict verdict) {
        var text = new StringBuilder();
        verdict.reasons()
                .forEach(reason -> text.append(reason.code() + ": " + reason.message() + "\n"));
        verdict.notes().forEach(note -> text.append("Note: " + note + "\n"));
        if (!verdict.partlyChecked().isEmpty()) {
            text.append(
                    "Note: nodes %s run an earlier release, which does not report a failed log, damage or the state of groups.\n"
                            .formatted(verdict.partlyChecked()));
        }
        verdict.levels()
                .filter(levels -> !levels.higher().isEmpty())
                .ifPresent(
                        levels ->
                                text.append(
                                        ("Note: the feature level is "
                                                                + levels.summary()
                                                                + ". "
                                                                + levels.waiting())
                                                        .strip()
                                                + "\n"));
        return text.toString();
    }

    private static String json(ClusterHealth health) {
        HealthVerdict verdict = health.verdict();
        JsonObject json =
                new JsonObject()
                        .put("healthy", health.passes())
                        .put("verdict", verdict.word())
                        .put("nodes", health.nodes().size())
                        .put("nodes_answering", health.answering())
                        .put("topics", verdict.topics())
                        .put("draining", new JsonArray(List.copyOf(health.draining())))
                        .put("problems", verdict.problems())
                        .put(
                                "reasons",
                                verdict.reasons().stream()
                                        .map(HealthVerdict.Reason::json)
                                        .toList());
        if (verdict.partitions() != verdict.topics()) {
            json.put("partitions", verdict.partitions());
        }
        if (!verdict.partlyChecked().isEmpty()) {
            json.put("partly_checked", verdict.partlyChecked());
        }
        verdict.levels().ifPresent(levels -> json.put("feature_level", levels.json()));
        if (!verdict.notes().isEmpty()) {
            json.put("notes", verdict.notes());
        }
        if (!health.warnings().isEmpty()) {
            json.put("warnings", health.warnings());
        }
        if (health.balance().hasWork()) {
            json.put("rebalance", health.balance().json());
        }
        if (health.replicas() != null) {
            json.put("segments_with_too_few_replicas", health.replicas().tooFew());
        }
        return json.encode();
    }
}
