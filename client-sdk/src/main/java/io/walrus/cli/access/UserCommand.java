package io.walrus.cli.access;

import static io.walrus.cli.output.CliFailure.refused;

import io.walrus.cli.command.Subcommand;
import io.walrus.cli.output.TextTable;
import io.walrus.internal.Policy;
import io.walrus.text.TextFile;
import java.io.Console;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.util.Arrays;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus user} and its subcommands. */
@CommandLine.Command(
        name = "user",
        description = "Create, list and delete users, and set their passwords.",
        subcommands = {
            UserCommand.Create.class,
            UserCommand.Password.class,
            UserCommand.Delete.class,
            UserCommand.ListAll.class
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class UserCommand extends Subcommand.Parent {
    /** A command that takes a password from a prompt or a file, or generates one. */
    abstract static class WithPassword extends PolicyChangeCommand {
        private static final int GENERATED_BYTES = 16;

        @Parameters(index = "0", paramLabel = "NAME", description = "The name of the user.")
        String name;

        @Option(
                names = "--password-file",
                paramLabel = "FILE",
                description = "Read the new password from this file, instead of asking for it.")
        private @Nullable Path file;

        @Option(
                names = "--generate",
                description = "Generate a random password, and print it to standard output.")
        private boolean generates;

        /** The usual message about an extra argument would repeat a password. */
        @Parameters(index = "1..*", hidden = true)
        private List<String> extra = List.of();

        final void setPassword(boolean isNew, String done) {
            String password = password();
            var user =
                    new Policy.User(
                            userName(name),
                            Optional.of(password),
                            Map.of(),
                            Optional.of(!isNew),
                            Optional.of(Base64.getEncoder().encodeToString(randomBytes())));
            Plan plan = planToSet(Policy.ofUsers(List.of(user)));
            apply(plan, done, generates ? Optional.of(password) : Optional.empty());
        }

        private String password() {
            require(
                    extra.isEmpty(),
                    "expected only the user's name; type the password at the prompt, or use --password-file FILE or --generate");
            if (generates) {
                require(file == null, "--generate cannot be combined with --password-file");
                return HexFormat.of().formatHex(randomBytes());
            }
            try {
                return file == null ? prompt() : TextFile.readSecret("--password-file", file);
            } catch (IllegalArgumentException unreadable) {
                throw usageError(String.valueOf(unreadable.getMessage()));
            }
        }

        private static byte[] randomBytes() {
            var random = new byte[GENERATED_BYTES];
            new SecureRandom().nextBytes(random);
            return random;
        }

        private String prompt() {
            Console console = root().streams().inIsTerminal() ? System.console() : null;
            if (console == null) {
                throw usageError(
                        "there is no terminal on which to ask for the password; use --password-file FILE or --generate");
            }
            char[] typed = console.readPassword("New password for %s: ", name);
            if (typed == null || typed.length == 0) {
                throw refused("no password was entered; nothing was changed");
            }
            if (!Arrays.equals(typed, console.readPassword("Repeat the password: "))) {
                throw refused("the passwords differ; nothing was changed");
            }
            return new String(typed);
        }
    }

    @CommandLine.Command(
            name = "create",
            description = "Create a user, who can do nothing until an ACL allows it.")
    static final class Create extends WithPassword {
        @Override
        public void run() {
            setPassword(
                    true,
                    "Created the user '%s'. Give it rights with 'walrus acl add'.".formatted(name));
        }
    }

    @CommandLine.Command(
            name = "password",
            description = "Change a user's password, which ends its current logins.")
    static final class Password extends WithPassword {
        @Override
        public void run() {
            setPassword(
                    false,
                    "Changed the password of '%s'. Its clients must log in again.".formatted(name));
        }
    }

    @CommandLine.Command(
            name = "delete",
            description = "Delete a user and end its logins. Its ACLs and quotas remain.")
    static final class Delete extends PolicyChangeCommand {
        @Parameters(paramLabel = "NAME", description = "The name of the user.")
        private String name;

        @Override
        public void run() {
            var user = new Policy.User(userName(name), Optional.empty(), Map.of());
            Plan plan =
                    planToRemove(
                            List.of(Policy.ofUsers(List.of(user))),
                            "permanently deletes the user '%s' and ends its logins"
                                    .formatted(name));
            if (plan.existing() == 0) {
                throw refused(
                        "there is no user '%s'; 'walrus user list' shows the users"
                                .formatted(name));
            }
            apply(plan, "Deleted the user '%s'.".formatted(name));
        }
    }

    @CommandLine.Command(
            name = "list",
            description = "List the users whose passwords the cluster manages.")
    static final class ListAll extends PolicyCommand implements Runnable {
        private record Row(String name, List<String> mechanisms) {}

        @Override
        public void run() {
            Policy policy = calls().read(Policy.Part.USERS, false);
            List<Row> rows =
                    policy.users().stream()
                            .map(
                                    user ->
                                            new Row(
                                                    user.name(),
                                                    List.copyOf(user.verifiers().keySet())))
                            .toList();
            TextTable table = new TextTable().words("USER").words("MECHANISMS");
            rows.forEach(row -> table.row(row.name(), String.join(",", row.mechanisms())));
            printList(
                    policy,
                    "users",
                    rows,
                    table,
                    "There are no users. Create one with 'walrus user create'.");
        }
    }
}
