package io.walrus.cli.access;

import static io.walrus.cli.output.CliFailure.refused;

import io.walrus.cli.command.Subcommand;
import io.walrus.cli.output.TextTable;
import io.walrus.internal.Policy;
import io.walrus.text.ByteSize;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** {@code walrus quota} and its subcommands. */
@CommandLine.Command(
        name = "quota",
        description = "Limit how fast users produce and consume.",
        subcommands = {
            QuotaCommand.SetLimits.class,
            QuotaCommand.Remove.class,
            QuotaCommand.ListAll.class
        })
public final class QuotaCommand extends Subcommand.Parent {
    private static final String PRODUCE = "producer_byte_rate";
    private static final String CONSUME = "consumer_byte_rate";

    /** A command about one user's quota, or the default quota. */
    abstract static class OfUser extends PolicyChangeCommand {
        @Option(
                names = "--user",
                paramLabel = "USER",
                description = "The user as ACLs name it, or token:NAME for a token.")
        private @Nullable String user;

        @Option(
                names = "--default",
                description = "The quota of each user that has none of its own.")
        private boolean isDefault;

        final String owner() {
            require(isDefault == (user == null), "specify either --user USER or --default");
            return user == null ? "" : userName(user);
        }

        final String subject() {
            return isDefault ? "the default quota" : "the quota of '" + owner() + "'";
        }
    }

    @CommandLine.Command(
            name = "set",
            description = "Set the bytes per second that a user may transfer through each node.")
    static final class SetLimits extends OfUser {
        @Option(
                names = "--produce",
                paramLabel = "SIZE",
                description = "The bytes per second that it may append, such as 10MiB.")
        private @Nullable String produce;

        @Option(
                names = "--consume",
                paramLabel = "SIZE",
                description = "The bytes per second that it may read.")
        private @Nullable String consume;

        @Override
        public void run() {
            require(!owner().equals("*"), "use --default for a quota that applies to every user");
            var quotas = new ArrayList<Policy.Quota>();
            if (produce != null) {
                quotas.add(new Policy.Quota(owner(), PRODUCE, rate("--produce", produce)));
            }
            if (consume != null) {
                quotas.add(new Policy.Quota(owner(), CONSUME, rate("--consume", consume)));
            }
            require(!quotas.isEmpty(), "specify a limit with --produce SIZE or --consume SIZE");
            String limits =
                    quotas.stream()
                            .map(quota -> directionOf(quota) + " " + rateOf(quota))
                            .collect(Collectors.joining(" and "));
            apply(
                    planToSet(Policy.ofQuotas(quotas)),
                    "Set %s: %s on each node.".formatted(subject(), limits));
        }

        private double rate(String flag, String text) {
            long bytes = ByteSize.parse(text.replaceFirst("/s$", "")).orElse(0);
            require(
                    bytes > 0,
                    "%s: expected a positive size such as 10MiB, got '%s'; 'walrus quota remove' lifts a limit"
                            .formatted(flag, text));
            return (double) bytes;
        }
    }

    @CommandLine.Command(name = "remove", description = "Remove a quota, or one of its limits.")
    static final class Remove extends OfUser {
        @Option(names = "--produce", description = "Remove only the limit on appends.")
        private boolean isProduce;

        @Option(names = "--consume", description = "Remove only the limit on reads.")
        private boolean isConsume;

        @Override
        public void run() {
            List<String> names =
                    isProduce == isConsume
                            ? List.of(PRODUCE, CONSUME)
                            : List.of(isProduce ? PRODUCE : CONSUME);
            List<Policy.Quota> quotas =
                    names.stream().map(name -> new Policy.Quota(owner(), name, 0)).toList();
            String what =
                    quotas.size() > 1
                            ? subject()
                            : "the %s limit in %s".formatted(directionOf(quotas.get(0)), subject());
            Plan plan = planToRemove(List.of(Policy.ofQuotas(quotas)), "removes " + what);
            if (plan.existing() == 0) {
                throw refused(what + " is not set; see 'walrus quota list'");
            }
            apply(plan, "Removed " + what + ".");
        }
    }

    @CommandLine.Command(name = "list", description = "List the quotas.")
    static final class ListAll extends PolicyCommand implements Runnable {
        @Override
        public void run() {
            Policy policy = calls().read(Policy.Part.QUOTAS, false);
            TextTable table = new TextTable().words("USER").words("DIRECTION").numbers("PER NODE");
            for (Policy.Quota quota : policy.quotas()) {
                table.row(
                        quota.user().isEmpty() ? "(default)" : quota.user(),
                        directionOf(quota),
                        rateOf(quota));
            }
            printList(
                    policy,
                    "quotas",
                    policy.quotas(),
                    table,
                    "There are no quotas. Set one with 'walrus quota set'.");
        }
    }

    private static String directionOf(Policy.Quota quota) {
        return quota.name().equals(PRODUCE) ? "produce" : "consume";
    }

    private static String rateOf(Policy.Quota quota) {
        return ByteSize.text(Math.round(quota.limit())) + "/s";
    }
}
