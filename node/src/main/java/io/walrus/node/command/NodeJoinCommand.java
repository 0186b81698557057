package io.walrus.node.command;

import io.walrus.node.NodeOptions;
import io.walrus.node.options.NodeOption;
import io.walrus.node.options.OptionValues;
import java.io.PrintStream;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;

/**
 * {@code walrus node join ADDR}: the start of a node that joins, under the name of what it does.
 */
@Command(
        name = "join",
        description =
                "Run a node that joins an existing cluster. Equivalent to 'walrus node --join"
                        + " HOST:RAFTPORT'.",
        sortOptions = false,
        mixinStandardHelpOptions = true,
        modelTransformer = OptionFlags.class)
final class NodeJoinCommand extends NodeCommand {

    @ParentCommand private NodeCommand before;

    @Parameters(
            arity = "1",
            split = ",",
            paramLabel = "HOST:RAFTPORT",
            description = "Raft addresses of one or more members, separated by commas.")
    private List<String> members;

    private final PrintStream err;

    NodeJoinCommand(
            Map<String, String> environment,
            PrintStream out,
            PrintStream err,
            BiFunction<Throwable, NodeOptions, String> explanation) {
        super(environment, out, err, explanation);
        this.err = err;
    }

    @Override
    public Integer call() {
        if (namesMembers() || before.namesMembers()) {
            err.println(
                    "walrus node: 'join' and --join cannot be used together; omit --join and list"
                            + " all members after 'join', separated by commas");
            return 2;
        }
        inherit(before);
        return super.call();
    }

    /** Flags between {@code node} and {@code join} count too; those behind it win. */
    @Override
    OptionValues flags() {
        return before.flags()
                .replacedBy(super.flags())
                .replacedBy(OptionValues.of(Map.of(NodeOption.JOIN, members)));
    }
}
