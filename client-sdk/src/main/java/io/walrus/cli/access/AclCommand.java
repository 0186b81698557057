package io.walrus.cli.access;

import io.walrus.cli.command.Subcommand;
import io.walrus.cli.output.ExitCode;
import io.walrus.cli.output.TextTable;
import io.walrus.internal.Policy;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code walrus acl}, with the subcommands that do not change ACLs. */
@CommandLine.Command(
        name = "acl",
        description = "Manage and check what users may do.",
        subcommands = {
            AclChangeCommand.Add.class,
            AclChangeCommand.Remove.class,
            AclCommand.ListAll.class,
            AclCommand.Check.class,
            AclCommand.Enforce.class
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class AclCommand extends Subcommand.Parent {
    @CommandLine.Command(
            name = "list",
            description = "List all ACLs, or those that apply to a user or a resource.")
    static final class ListAll extends PolicyCommand implements Runnable {
        @Option(
                names = "--user",
                paramLabel = "USER",
                description = "List only the ACLs of this user, and those of all users.")
        private @Nullable String user;

        @Mixin private ResourceOptions resources;

        @Override
        public void run() {
            Policy policy = calls().read(Policy.Part.ACLS, false);
            List<Policy.Rule> acls = policy.acls().stream().filter(this::isSelected).toList();
            printList(
                    policy,
                    "acls",
                    acls,
                    table(acls),
                    policy.acls().isEmpty()
                            ? "There are no ACLs. Add some with 'walrus acl add'."
                            : "No ACL matches.");
        }

        private boolean isSelected(Policy.Rule acl) {
            List<ResourceOptions.Named> named = resources.all();
            return (user == null
                            || List.of(USER_PREFIX + userName(user), USER_PREFIX + "*")
                                    .contains(acl.principal()))
                    && (named.isEmpty() || named.stream().anyMatch(one -> one.overlaps(acl)));
        }
    }

    @CommandLine.Command(
            name = "check",
            description = "Show whether a user may do something, and which rule decides.",
            footer = "%nThe exit code is 0 if the operation is allowed, and 1 if it is denied.")
    static final class Check extends PolicyCommand implements Callable<Integer> {
        @Option(
                names = "--user",
                paramLabel = "USER",
                description = "The user, or token:NAME for a token. Default: yourself.")
        private @Nullable String user;

        @Option(
                names = "--operation",
                required = true,
                paramLabel = "OP",
                description =
                        "The operation, such as read, write, create, delete, alter or describe.")
        private String operation;

        @Option(
                names = "--host",
                paramLabel = "IP",
                description = "The IP address from which the user connects.")
        private String host = "";

        @Mixin private ResourceOptions resources;

        @Override
        public Integer call() {
            require(
                    resources.all().size() == 1,
                    "name exactly one resource with --topic, --group, --transactional-id or --cluster");
            ResourceOptions.Named named = resources.all().get(0);
            require(
                    !named.text().contains("*"),
                    "expected the name of one resource, got the pattern '" + named.text() + "'");
            named.check(this);
            String word = named.type().operation(this, operation);
            require(!word.equals("all"), "check one operation at a time, such as read or write");
            var question =
                    new Policy.Question(
                            user == null ? "" : userName(user),
                            host,
                            word,
                            named.type().word(),
                            named.text());
            Policy.Verdict verdict = calls().check(question);
            root().writeLine(
                            printsJson()
                                    ? JsonText.encode(ReportJson.write(verdict))
                                    : "%s for '%s', because %s"
                                            .formatted(
                                                    verdict.isAllowed() ? "Allowed" : "Denied",
                                                    verdict.user(),
                                                    verdict.reason()));
            verdict.notes().forEach(note -> root().note("note: " + note));
            return verdict.isAllowed() ? ExitCode.OK : ExitCode.REFUSED;
        }
    }

    @CommandLine.Command(
            name = "enforce",
            description = "Make every node require a login, even without a tokens file.")
    static final class Enforce extends PolicyChangeCommand {
        @Option(
                names = "--off",
                description = "Admit anonymous clients again, on the nodes without a tokens file.")
        private boolean isOff;

        @Override
        public void run() {
            apply(
                    planToSet(Policy.EMPTY.enforcing(!isOff)),
                    isOff
                            ? "The cluster no longer enforces logins."
                            : "The cluster enforces logins.");
        }
    }

    static TextTable table(List<Policy.Rule> acls) {
        TextTable table =
                new TextTable()
                        .words("PRINCIPAL")
                        .words("PERMISSION")
                        .words("OPERATION")
                        .words("RESOURCE")
                        .words("NAME")
                        .words("HOST");
        for (Policy.Rule acl : acls) {
            table.row(
                    acl.principal(),
                    acl.permission(),
                    acl.operation(),
                    acl.resource(),
                    nameOf(acl),
                    acl.host());
        }
        return table;
    }

    /** Kafka's tools can store a literal name that looks like a prefix. */
    private static String nameOf(Policy.Rule acl) {
        if (acl.pattern().equals("prefixed")) {
            return acl.name() + "*";
        }
        return acl.name().matches(".+\\*") ? acl.name() + " (literal)" : acl.name();
    }
}
