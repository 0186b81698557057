package io.walrus.cli.access;

import static io.walrus.cli.output.CliFailure.refused;
import static io.walrus.cli.output.EntryWriter.counted;

import io.walrus.internal.Policy;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * {@code walrus acl add} and {@code walrus acl remove}, which describe ACLs with the same options.
 */
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
abstract class AclChangeCommand extends PolicyChangeCommand {
    private static final String PATTERNS =
            "%nA resource's NAME can also be a prefix followed by *, or * alone; put these in quotes. Repeat an option for several users, resources or hosts.";

    @Option(
            names = "--user",
            required = true,
            paramLabel = "USER",
            description =
                    "A user's name, a certificate's subject, oidc:SUBJECT, ANONYMOUS, or * for all of them.")
    List<String> users;

    @Mixin ResourceOptions resources;

    @Option(
            names = "--operation",
            paramLabel = "OP",
            split = ",",
            description =
                    "Operations, such as read, write, create, delete, alter, describe, describe-configs, alter-configs or all.")
    List<String> operations = List.of();

    @Option(
            names = "--producer",
            description =
                    "Short for write, describe and create on the topics, and write and describe on the transactional ids.")
    boolean isProducer;

    @Option(
            names = "--consumer",
            description = "Short for read and describe on the topics, and read on the groups.")
    boolean isConsumer;

    @Option(
            names = "--deny",
            description = "Deny the operations, which overrides every ACL that allows them.")
    boolean denies;

    @Option(
            names = "--host",
            paramLabel = "IP",
            description = "The client's IP address. Default: any.")
    List<String> hosts = List.of();

    @CommandLine.Command(
            name = "add",
            description = "Allow or deny users some operations.",
            footer = {
                PATTERNS,
                "%nExample:",
                "  walrus acl add --user shop --consumer --topic 'orders*' --group billing"
            })
    static final class Add extends AclChangeCommand {
        @Override
        public void run() {
            List<Policy.Rule> acls = acls();
            resources.all().forEach(named -> named.check(this));
            for (String host : hosts) {
                require(
                        host.matches("\\*|[0-9]+(\\.[0-9]+){3}|(?=.*:.*:)[\\[\\]0-9A-Fa-f:.]+"),
                        "--host: expected one IP address, got '%s'; host names and ranges never match"
                                .formatted(host));
            }
            for (String user : users) {
                require(
                        userName(user).equals("*") || !user.endsWith("*"),
                        "--user: expected a whole name or * alone, got the prefix '" + user + "'");
            }
            Plan plan = planToSet(Policy.ofAcls(acls));
            if (isConsumer && !resources.has(ResourceOptions.Type.GROUP)) {
                root().note(
                                "warning: a consumer that uses a group also needs a right on it; add --group NAME");
            }
            show(acls);
            apply(
                    plan,
                    "Added %s%s."
                            .formatted(
                                    counted(acls.size() - plan.existing(), "ACL"),
                                    plan.existing() == 0
                                            ? ""
                                            : "; " + plan.existing() + " already existed"));
        }
    }

    @CommandLine.Command(
            name = "remove",
            description = "Remove the ACLs that 'walrus acl add' creates with the same options.",
            footer = PATTERNS)
    static final class Remove extends AclChangeCommand {
        @Option(
                names = "--all",
                description = "Remove all ACLs that name these users, including denials.")
        private boolean removesAll;

        @Override
        public void run() {
            List<Policy.Rule> acls = removesAll ? aclsOfUsers() : acls();
            Plan plan =
                    planToRemove(
                            calls().removals(acls),
                            "removes %s of %s"
                                    .formatted(
                                            counted(acls.size(), "ACL"), String.join(", ", users)));
            if (plan.existing() == 0) {
                throw refused(
                        "no ACL matches these options exactly, so nothing was removed; see 'walrus acl list'");
            }
            show(acls);
            int missing = acls.size() - plan.existing();
            apply(
                    plan,
                    "Removed %s%s."
                            .formatted(
                                    counted(plan.existing(), "ACL"),
                                    missing == 0 ? "" : "; " + missing + " did not exist"));
        }

        private List<Policy.Rule> aclsOfUsers() {
            require(
                    resources.all().isEmpty()
                            && operations.isEmpty()
                            && hosts.isEmpty()
                            && !(isProducer || isConsumer || denies),
                    "--all selects ACLs only by --user; leave out the resources, operations, --host and --deny");
            List<String> principals = principals();
            return calls().read(Policy.Part.ACLS, false).acls().stream()
                    .filter(acl -> principals.contains(acl.principal()))
                    .toList();
        }
    }

    final List<String> principals() {
        return users.stream().map(user -> USER_PREFIX + userName(user)).toList();
    }

    final List<Policy.Rule> acls() {
        boolean hasRole = isProducer || isConsumer;
        require(
                !resources.all().isEmpty(),
                "name a resource with --topic, --group, --transactional-id or --cluster");
        require(
                hasRole == operations.isEmpty(),
                "specify either --operation, or a role with --producer or --consumer");
        require(
                !(hasRole && denies),
                "--deny requires --operation, because denying a role would also hide the topic");
        return resources.all().stream()
                .flatMap(
                        named ->
                                operationsOn(named.type()).stream()
                                        .flatMap(operation -> aclsOf(named, operation)))
                .distinct()
                .toList();
    }

    private Stream<Policy.Rule> aclsOf(ResourceOptions.Named named, String operation) {
        var acls = new ArrayList<Policy.Rule>();
        for (String principal : principals()) {
            for (String host : hosts.isEmpty() ? List.of("*") : hosts) {
                acls.add(
                        new Policy.Rule(
                                principal,
                                host,
                                named.type().word(),
                                named.isPrefix() ? "prefixed" : "literal",
                                named.name(),
                                operation,
                                denies ? "deny" : "allow"));
            }
        }
        return acls.stream();
    }

    /** The roles are those of Kafka's tools. */
    private List<String> operationsOn(ResourceOptions.Type type) {
        var all = new ArrayList<String>();
        operations.forEach(typed -> all.add(type.operation(this, typed)));
        if (isProducer) {
            all.addAll(
                    switch (type) {
                        case TOPIC -> List.of("write", "describe", "create");
                        case TRANSACTIONAL_ID -> List.of("write", "describe");
                        default -> List.<String>of();
                    });
        }
        if (isConsumer) {
            all.addAll(
                    switch (type) {
                        case TOPIC -> List.of("read", "describe");
                        case GROUP -> List.of("read");
                        default -> List.<String>of();
                    });
        }
        require(
                !all.isEmpty(),
                "this role has no operations for --%s; use --operation in a separate command"
                        .formatted(type.word()));
        return all;
    }

    final void show(List<Policy.Rule> acls) {
        if (!printsJson()) {
            root().writeLine(AclCommand.table(acls).text());
        }
    }
}
