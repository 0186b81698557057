package io.walrus.cli.topic;

import static io.walrus.cli.output.EntryWriter.counted;

import io.walrus.cli.command.ChangeOptions;
import io.walrus.cli.command.Preview;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.Limits;
import io.walrus.cli.input.ReplicasNumber;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.retention.KeepOptions;
import io.walrus.cli.retention.RetentionText;
import io.walrus.internal.CreateReply;
import io.walrus.protocol.Command;
import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Retention;
import io.walrus.report.TopicState;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus topic create TOPIC…}. */
@CommandLine.Command(
        name = "create",
        description = {
            "Create topics unless they already exist.",
            "The options also change an existing topic, with a warning about what it will lose."
        })
final class TopicCreateCommand extends ServerCommand implements Runnable {

    @Mixin private ChangeOptions review;

    @Parameters(
            arity = "1..*",
            paramLabel = "TOPIC",
            description =
                    "The names of the topics: 1 to 249 characters from A-Z, a-z, 0-9,"
                            + " '.', '_' and '-'. The topics are created one at a time.")
    private List<String> topics;

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description =
                    "Number of replicas per segment, from 1 to 7. Default: the cluster's setting.")
    private String replicas;

    @Option(
            names = "--partitions",
            paramLabel = "N",
            description = "Number of partitions, from 1 to 10000. Default: 1.")
    private Integer partitions;

    @Mixin private KeepOptions keep;
    @Mixin private StorageOptions storage;

    /** The requests for one topic, and their preview if the topic exists. */
    private record Plan(String topic, List<Command> requests, Optional<Preview> preview) {}

    @Override
    public void run() {
        CommandLine command = commandLine();
        boolean hasRule = keep.check(spec());
        Map<String, String> settings = storage.settings(command);
        Limits.checkIfGiven(command, "--partitions", partitions, 1, Partition.COUNT_MAX);
        // All arguments are checked before the first request: a typing mistake changes nothing.
        List<String> names =
                topics.stream().map(topic -> WalrusCommand.topic(command, topic)).toList();
        names.forEach(this::replicasOf);
        ServerConnection connection = connect();
        boolean hasOptions =
                hasRule || !settings.isEmpty() || replicas != null || partitions != null;
        Map<String, TopicState> existing =
                hasOptions || review.isDryRun() ? TopicStates.of(connection, names) : Map.of();
        if (partitions != null) {
            existing.forEach(this::checkExisting);
        }
        var plans = new ArrayList<Plan>();
        for (String name : names) {
            plans.add(
                    existing.containsKey(name)
                            ? toChange(connection, name, hasRule, settings)
                            : toCreate(connection, name, hasRule, settings));
        }
        if (review.isDryRun()) {
            plans.forEach(this::print);
        }
        List<Preview> previews =
                plans.stream()
                        .flatMap(plan -> plan.preview().stream())
                        .filter(Preview::changes)
                        .toList();
        ChangeOptions.warn(
                root(),
                previews.stream()
                        .map(
                                one ->
                                        one.topic()
                                                + " already exists, so these options change its settings"));
        if (review.allows(root(), previews)) {
            applyAll(connection, plans, existing);
            root().note("OK");
        }
    }

    private Plan toCreate(
            ServerConnection connection,
            String name,
            boolean hasRule,
            Map<String, String> settings) {
        var requests = new ArrayList<>(List.of(creationOf(name)));
        requests.addAll(replicasOf(name));
        if (hasRule) {
            Retention inherited = RetentionText.clusterRule(connection);
            requests.add(new Command.Keep(name, Optional.of(keep.rule(commandLine(), inherited))));
        }
        // After the rule, which decides whether a compacted topic also deletes.
        if (!settings.isEmpty()) {
            requests.add(new ConfigCommand(name, settings));
        }
        return new Plan(name, requests, Optional.empty());
    }

    private Plan toChange(
            ServerConnection connection,
            String name,
            boolean hasRule,
            Map<String, String> settings) {
        if (!review.isDryRun()) {
            // STATE can still show a topic that was just deleted through another node.
            connection.call(creationOf(name));
        }
        TopicPartitions topic = TopicPartitions.of(connection, name);
        Optional<Retention> rule = Optional.empty();
        if (hasRule) {
            rule =
                    Optional.of(
                            storage.stopsCompacting()
                                    ? keep.rule(
                                            commandLine(),
                                            RetentionText.ruleIn(topic.state().retention()))
                                    : keep.rule(commandLine(), connection, topic));
        }
        var requests = new ArrayList<>(replicasOf(name));
        requests.addAll(storage.changes(connection, topic, settings, rule));
        return new Plan(
                name,
                requests,
                requests.isEmpty()
                        ? Optional.empty()
                        : Optional.of(Preview.of(connection, name, requests)));
    }

    private Command creationOf(String name) {
        return partitions == null || partitions == 1
                ? new Command.Register(name)
                : new RecordCommand.Partitions(name, partitions);
    }

    private List<Command> replicasOf(String name) {
        return replicas == null
                ? List.of()
                : List.of(ReplicasNumber.forTopic(commandLine(), name, replicas));
    }

    private void print(Plan plan) {
        if (plan.preview().filter(Preview::changes).isPresent()) {
            root().writeLine("would change " + plan.topic());
            ChangeOptions.print(root(), plan.preview().get());
        } else {
            boolean isNew = plan.preview().isEmpty() && !plan.requests().isEmpty();
            root().writeLine((isNew ? "would create " : "would not change ") + plan.topic());
        }
    }

    private void applyAll(
            ServerConnection connection, List<Plan> plans, Map<String, TopicState> existing) {
        var done = new ArrayList<String>();
        for (Plan plan : plans) {
            try {
                apply(connection, plan, existing.get(plan.topic()));
            } catch (CliFailure failure) {
                if (done.isEmpty()) {
                    throw failure;
                }
                throw new CliFailure(
                        failure.exitCode(),
                        "%s; stopped at %s, and already done: %s"
                                .formatted(
                                        failure.getMessage(),
                                        plan.topic(),
                                        String.join(", ", done)));
            }
            done.add(plan.topic());
        }
    }

    private void apply(ServerConnection connection, Plan plan, @Nullable TopicState state) {
        Optional<Retention> rule = Optional.empty();
        boolean isDone =
                state == null && plan.requests().size() > 1 && createAtOnce(connection, plan);
        for (Command request : isDone ? List.<Command>of() : plan.requests()) {
            connection.call(request);
            rule = request instanceof Command.Keep set ? set.rule() : rule;
        }
        if (rule.isPresent() && plan.preview().filter(Preview::changes).isPresent()) {
            int count = state == null ? 1 : new TopicPartitions(plan.topic(), state).count();
            root().note(RetentionText.result(plan.preview().get(), rule.get(), true, count));
        }
        storage.warn(root(), connection, plan.topic(), state != null && state.isCompacted());
    }

    /**
     * Sends a plan as one request, so that a refusal leaves nothing behind. Returns whether that
     * was enough.
     */
    private boolean createAtOnce(ServerConnection connection, Plan plan) {
        int replicaCount = 0;
        Optional<Retention> rule = Optional.empty();
        Map<String, String> settings = Map.of();
        for (Command request : plan.requests()) {
            if (request instanceof Command.Replicas set) {
                replicaCount = set.replicas();
            } else if (request instanceof Command.Keep set) {
                rule = set.rule();
            } else if (request instanceof ConfigCommand set) {
                settings = set.settings();
            }
        }
        Reply reply =
                connection.ask(
                        new RecordCommand.Create(
                                plan.topic(),
                                partitions == null ? 1 : partitions,
                                replicaCount,
                                rule,
                                settings));
        if (CreateReply.needsSeparateRequests(reply)) {
            return false;
        }
        if (reply instanceof Reply.Err err) {
            throw ServerConnection.refused(err);
        }
        return true;
    }

    /** More partitions change where keys go, so that must not happen as a side effect. */
    private void checkExisting(String name, TopicState state) {
        int existing = new TopicPartitions(name, state).count();
        if (existing != partitions) {
            throw CliFailure.refused(
                    "%s already exists with %s, so nothing was changed; %s"
                            .formatted(
                                    name,
                                    counted(existing, "partition"),
                                    existing < partitions
                                            ? "add partitions with 'walrus topic partitions %s %d'"
                                                    .formatted(name, partitions)
                                            : "partitions cannot be removed"));
        }
    }
}
