package io.walrus.cli.cluster;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.FormatOption;
import io.walrus.cli.output.TextTable;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.report.ScrubReport;
import io.walrus.report.ScrubReport.Node;
import io.walrus.report.ScrubReport.Pass;
import io.walrus.report.ScrubReport.Store;
import io.walrus.text.ByteSize;
import io.walrus.text.TimeSpan;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus cluster scrub}. */
@CommandLine.Command(
        name = "scrub",
        description = {
            "Check the stored entries on all nodes for damage, and repair it from other replicas.",
            "Each node starts a pass in the background, or continues the one that is running.",
            "One node also checks the objects in the object store."
        },
        footer = {
            "",
            "The exit code is 1 if a node does not take part, or if a pass that --wait has awaited found damage or could not check all objects."
        })
final class ClusterScrubCommand extends ServerCommand implements Runnable {

    private static final int POLL_MILLIS = 250;
    private static final int POLLS_PER_NOTE = 40;

    /** A node that is silent for a moment does not end the wait for its pass. */
    private static final int SILENT_POLLS_MAX = 20;

    /** The wait for the object store ends once a problem has lasted for about half a minute. */
    private static final int TROUBLED_POLLS_MAX = 120;

    private int troubledPolls;

    @Mixin private FormatOption output;

    @Option(names = "--wait", description = "Wait until every node has finished its pass.")
    private boolean waits;

    @Option(
            names = "--status",
            description = "Show each node's progress and findings, without starting a pass.")
    private boolean onlyShows;

    @Override
    public void run() {
        ServerConnection connection = connect();
        List<Node> nodes = ask(connection, !onlyShows);
        if (waits) {
            nodes = awaitEnd(connection, nodes);
        }
        if (output.isJson()) {
            root().writeJson(ReportJson.write(new ScrubReport(nodes)));
        } else if (waits || onlyShows) {
            root().writeLine(table(nodes));
            storesOf(nodes).forEach(store -> root().writeLine(summaryOf(store)));
        } else {
            long count = nodes.stream().filter(node -> node.problem().isEmpty()).count();
            root().note(
                            "Scrubbing on %d %s. Follow it with 'walrus cluster scrub --status'."
                                    .formatted(count, count == 1 ? "node" : "nodes"));
        }
        conclude(nodes);
    }

    private static List<Node> ask(ServerConnection connection, boolean starts) {
        Reply reply = connection.ask(new Command.Scrub(starts));
        if (reply instanceof Reply.Err err) {
            throw err.code() == ErrorCode.NO_COMMAND
                    ? CliFailure.refused(
                            "this node runs an earlier release, which cannot scrub; restart it with the new version, or ask another node")
                    : ServerConnection.refused(err);
        }
        return ServerConnection.report(reply, ScrubReport.class).nodes();
    }

    /** Each row is final once its node has finished, has missed the start, or has stayed silent. */
    private List<Node> awaitEnd(ServerConnection connection, List<Node> first) {
        var rows = new TreeMap<Integer, Node>();
        var heardAtPoll = new TreeMap<Integer, Integer>();
        first.forEach(node -> rows.put(node.id(), node));
        for (int poll = 1; rows.values().stream().anyMatch(this::isAwaited); poll++) {
            connection.pause(POLL_MILLIS);
            List<Node> answers = ask(connection, false);
            troubledPolls = hasStoreProblem(answers) ? troubledPolls + 1 : 0;
            for (Node awaited : rows.values().stream().filter(this::isAwaited).toList()) {
                Node now = rowOf(awaited.id(), answers);
                if (now.problem().isEmpty()
                        || poll - heardAtPoll.getOrDefault(now.id(), 0) >= SILENT_POLLS_MAX) {
                    rows.put(now.id(), now);
                    heardAtPoll.put(now.id(), poll);
                }
            }
            if (poll % POLLS_PER_NOTE == 0) {
                root().note(progress(answers));
                storesOf(answers).forEach(store -> root().note(summaryOf(store)));
            }
        }
        return List.copyOf(rows.values());
    }

    private static Node rowOf(int id, List<Node> nodes) {
        return nodes.stream()
                .filter(node -> node.id() == id)
                .findAny()
                .orElseGet(() -> Node.unknown(id, "it has left the cluster"));
    }

    private boolean isAwaited(Node node) {
        return node.running().isPresent()
                || (node.store().filter(Store::isRunning).isPresent()
                        && troubledPolls < TROUBLED_POLLS_MAX);
    }

    private static List<Store> storesOf(List<Node> nodes) {
        return nodes.stream().flatMap(node -> node.store().stream()).toList();
    }

    private static boolean hasStoreProblem(List<Node> nodes) {
        return storesOf(nodes).stream().anyMatch(store -> store.problem().isPresent());
    }

    private static String summaryOf(Store store) {
        return "Objects in the store%s: %,d checked, %,d read in full (%s), %,d missing or damaged, %,d skipped."
                .formatted(
                        store.isRunning() ? " so far" : "",
                        store.objects(),
                        store.readObjects(),
                        ByteSize.text(store.bytes()),
                        store.damagedObjects(),
                        store.skippedObjects());
    }

    private static String progress(List<Node> nodes) {
        List<Pass> passes = nodes.stream().flatMap(node -> node.latest().stream()).toList();
        return "Checked %,d of %,d replicas of segments (%s)."
                .formatted(
                        passes.stream().mapToLong(Pass::segments).sum(),
                        passes.stream().mapToLong(Pass::totalSegments).sum(),
                        ByteSize.text(passes.stream().mapToLong(Pass::bytes).sum()));
    }

    private static String table(List<Node> nodes) {
        TextTable table =
                new TextTable()
                        .numbers("NODE")
                        .words("STATE")
                        .words("LAST FULL PASS")
                        .numbers("SEGMENTS")
                        .numbers("READ")
                        .numbers("DAMAGED");
        for (Node node : nodes) {
            Optional<Pass> pass = node.latest();
            table.row(
                    node.id(),
                    stateOf(node),
                    node.problem().isPresent() ? null : lastPassOf(node),
                    pass.map(one -> "%,d of %,d".formatted(one.segments(), one.totalSegments()))
                            .orElse(null),
                    pass.map(one -> ByteSize.text(one.bytes())).orElse(null),
                    pass.map(Pass::damagedSegments).orElse(null));
        }
        return table.text();
    }

    private static String stateOf(Node node) {
        if (node.problem().isPresent()) {
            return "unknown";
        }
        return node.running()
                .map(pass -> "running for " + ageOf(pass))
                .orElse(node.intervalMillis() == 0 ? "idle (not scheduled)" : "idle");
    }

    private static String lastPassOf(Node node) {
        return node.last().map(pass -> ageOf(pass) + " ago").orElse("never")
                + (node.isOverdue() ? " (overdue)" : "");
    }

    private static String ageOf(Pass pass) {
        Duration age = Duration.ofMillis(pass.ageMillis());
        return TimeSpan.text(
                age.truncatedTo(age.toHours() > 0 ? ChronoUnit.MINUTES : ChronoUnit.SECONDS));
    }

    private void conclude(List<Node> nodes) {
        boolean hasDamage = false;
        for (Node node : nodes) {
            node.problem()
                    .ifPresent(
                            why ->
                                    root().note(
                                                    "Node %d is left out: %s."
                                                            .formatted(node.id(), why)));
            Optional<Pass> damaged = node.latest().filter(pass -> pass.damagedSegments() > 0);
            damaged.ifPresent(pass -> root().note(findingsOf(node, pass)));
            hasDamage |= damaged.isPresent();
        }
        for (Store store : waits || onlyShows ? storesOf(nodes) : List.<Store>of()) {
            noteFindings(store);
            hasDamage |= store.damagedObjects() > 0;
        }
        if (hasDamage && waits) {
            throw CliFailure.refused(
                    "the scrub found damage; 'walrus cluster health' shows any that other replicas have not repaired");
        }
        if (nodes.stream().anyMatch(node -> node.problem().isPresent())) {
            throw CliFailure.refused("not every node took part");
        }
        if (waits && hasStoreProblem(nodes)) {
            throw CliFailure.refused(
                    "not every object was checked; see 'walrus cluster scrub --status' later");
        }
    }

    private void noteFindings(Store store) {
        if (store.damagedObjects() > 0) {
            root().note(
                            "The last bad object was %s. Check the store and its lifecycle rules."
                                    .formatted(store.lastDamaged()));
        }
        store.problem().ifPresent(why -> root().note("Objects could not be checked: " + why + "."));
    }

    private static String findingsOf(Node node, Pass pass) {
        long others = pass.damagedSegments() - 1;
        return "Node %d found damage in %s%s. Check its disk."
                .formatted(
                        node.id(),
                        pass.lastDamaged(),
                        others == 0 ? "" : " and in %,d more".formatted(others));
    }
}
