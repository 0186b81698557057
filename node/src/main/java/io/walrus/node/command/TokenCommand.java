package io.walrus.node.command;

import io.walrus.node.security.access.NewToken;
import io.walrus.node.security.access.ScramUser;
import io.walrus.text.TextFile;
import java.io.PrintStream;
import java.nio.file.Path;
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
            "PATTERN is a name, or a prefix followed by *. The admin right on * also allows"
                    + " cluster administration, such as draining and removing nodes.",
            "It also prints a SCRAM entry, with which Kafka clients log in as NAME. Their password"
                    + " is the token, unless you give --password-file."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
final class TokenCommand implements Callable<Integer> {

    /** Anything shorter may be a password, whose fast hash must not be stored. */
    private static final int TOKEN_LENGTH_MIN = 32;

    @Parameters(
            paramLabel = "NAME",
            description = "Name that identifies the token in messages, and the SCRAM user name.")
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

    @Option(
            names = "--transactions",
            paramLabel = "PATTERN",
            split = ",",
            description = "Transactional ids that the token may use, which fences their holders.")
    private List<String> transactions = List.of();

    @Option(
            names = "--password-file",
            paramLabel = "FILE",
            description = "Let Kafka clients log in as NAME with the password in this file.")
    private Path passwordFile;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description = "Create no token; print only a SCRAM entry for the token in this file.")
    private Path tokenFile;

    private final PrintStream out;
    private final PrintStream err;

    TokenCommand(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        try {
            if (tokenFile == null) {
                createToken();
            } else {
                addUserToToken();
            }
            return 0;
        } catch (IllegalArgumentException refused) {
            err.println("walrus token: " + refused.getMessage());
            return 2;
        }
    }

    private void createToken() {
        require(hasRights(), "specify at least one right with --read, --write or --admin PATTERN");
        NewToken made = NewToken.of(name, read, write, admin, transactions);
        String scram =
                passwordFile != null || ScramUser.isValidName(name)
                        ? scramEntryOf(made.token())
                        : "The token has no SCRAM entry, because that needs a name of at most 255"
                                + " ASCII characters.";
        out.println(made.token());
        err.println(
                "The line above is the token. Give it to the client now, because it is not"
                        + " stored anywhere.");
        err.println(scram);
        err.println("Add this entry to the {\"tokens\": [ … ]} array in the --tokens file:");
        err.println(made.entry());
    }

    private void addUserToToken() {
        require(
                !hasRights(),
                "--token-file takes no rights, because the token's entry already has them");
        String token = TextFile.readSecret("--token-file", tokenFile).strip();
        require(
                token.length() >= TOKEN_LENGTH_MIN,
                "--token-file: expected a token of at least %d characters; for a password, use --password-file and give its rights"
                        .formatted(TOKEN_LENGTH_MIN));
        err.println(scramEntryOf(token));
    }

    private boolean hasRights() {
        return !(read.isEmpty() && write.isEmpty() && admin.isEmpty() && transactions.isEmpty());
    }

    private String scramEntryOf(String token) {
        require(
                ScramUser.isValidName(name),
                "a SCRAM user name must have 1 to 255 ASCII characters; got '" + name + "'");
        String password =
                passwordFile == null ? token : TextFile.readSecret("--password-file", passwordFile);
        return "For Kafka clients that use %s, add this entry to the {\"scram\": { … }} object in the --tokens file:%n%s"
                .formatted(
                        passwordFile == null ? "SCRAM" : "the password",
                        ScramUser.of(name, token, password).entry());
    }

    private static void require(boolean ok, String otherwise) {
        if (!ok) {
            throw new IllegalArgumentException(otherwise);
        }
    }
}
