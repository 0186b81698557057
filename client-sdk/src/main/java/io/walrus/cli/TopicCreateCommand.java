package io.walrus.cli;

import io.walrus.protocol.Command;
import io.walrus.protocol.Retention;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic create TOPIC…}. */
@CommandLine.Command(
        name = "create",
        description = "Create topics unless they already exist.",
        mixinStandardHelpOptions = true)
final class TopicCreateCommand implements Runnable {

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            arity = "1..*",
            paramLabel = "TOPIC",
            description =
                    "The names of the topics: 1 to 128 characters from A-Z, a-z, 0-9,"
                            + " '.', '_' and '-'. The topics are created one at a time.")
    private List<String> topics;

    @Option(
            names = "--replicas",
            paramLabel = "N",
            description =
                    "Number of replicas per segment, from 1 to 7. Default: the cluster's setting.")
    private String replicas;

    @Mixin private KeepOptions keep;

    @Override
    public void run() {
        boolean hasRule = keep.check(spec);
        // All names are checked before the first is sent: a typing mistake changes nothing.
        List<Command> commands = new ArrayList<>();
        for (String topic : topics) {
            String name = WalrusCommand.topic(spec.commandLine(), topic);
            commands.add(new Command.Register(name));
            if (replicas != null) {
                commands.add(ReplicasNumber.forTopic(spec.commandLine(), name, replicas));
            }
        }
        ServerConnection connection = group.root().connect(spec.commandLine(), server);
        commands.forEach(connection::call);
        if (hasRule) {
            // A topic may have existed, with entries and with a guard for the unread ones.
            var change = new RetentionChange(group.root(), connection, keep);
            for (String topic : topics) {
                String name = WalrusCommand.topic(spec.commandLine(), topic);
                Retention current = change.ruleOf(name);
                Retention rule = keep.rule(spec.commandLine(), current);
                String result = change.apply(name, Optional.of(rule), rule);
                if (current.unread() && rule.unread()) {
                    group.root().note(result);
                }
            }
        }
        group.root().note("OK");
    }
}
