package io.walrus.node.command;

import io.walrus.node.access.NewToken;
import java.io.PrintStream;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus token}: makes a token for a client, and its entry for the tokens file. */
@Command(
        name = "token",
        description = {
            "Create a client token and print its entry for the nodes' tokens file.",
            "PATTERN is a topic name, or a prefix followed by *. The admin right on * also allows"
                    + " cluster administration, such as draining and removing nodes."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class TokenCommand implements Callable<Integer> {

    @Parameters(paramLabel = "NAME", description = "Name that identifies the token in messages.")
    private String name;

    @Option(
            names = "--read",
            paramLabel = "PATTERN",
            split = ",",
            description = "Topics that the token may read and consume.")
    private List<String> read = List.of();

    @Option(
            names = "--write",
            paramLabel = "PATTERN",
            split = ",",
            description = "Topics that the token may append to.")
    private List<String> write = List.of();

    @Option(
            names = "--admin",
            paramLabel = "PATTERN",
            split = ",",
            description = "Topics that the token may create, roll over and delete.")
    private List<String> admin = List.of();

    private final PrintStream out;
    private final PrintStream err;

    TokenCommand(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        if (read.isEmpty() && write.isEmpty() && admin.isEmpty()) {
            err.println(
                    "walrus token: specify at least one right with --read, --write or --admin"
                            + " PATTERN");
            return 2;
        }
        try {
            NewToken made = NewToken.of(name, read, write, admin);
            out.println(made.token());
            err.println(
                    "The line above is the token. Give it to the client now, because it is not"
                            + " stored anywhere.");
            err.println("Add this entry to the {\"tokens\": [ … ]} array in the --tokens file:");
            err.println(made.entry());
            return 0;
        } catch (IllegalArgumentException refused) {
            err.println("walrus token: " + refused.getMessage());
            return 2;
        }
    }
}
