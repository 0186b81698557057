package io.walrus.cli.input;

import io.walrus.protocol.Command;
import picocli.CommandLine;

/** A number of replicas as it was typed. */
public final class ReplicasNumber {

    private static final String AS_CLUSTER = "as-cluster";

    private ReplicasNumber() {}

    /** 0 or {@code as-cluster}: as many as the cluster says. */
    public static Command.Replicas forTopic(CommandLine command, String topic, String typed) {
        return Limits.checked(
                command,
                "",
                () -> new Command.Replicas(topic, typed.equals(AS_CLUSTER) ? 0 : number(typed)));
    }

    public static Command.Factor forCluster(CommandLine command, String typed) {
        return Limits.checked(command, "", () -> new Command.Factor(number(typed)));
    }

    private static int number(String typed) {
        try {
            return Integer.parseInt(typed);
        } catch (NumberFormatException word) {
            throw new IllegalArgumentException(
                    "the number of replicas must be an integer, got " + typed);
        }
    }

    /** What comes of it, for a person. */
    public static String next(Command.Replicas set) {
        return ("OK: new segments of %s will have %s. Existing segments with"
                        + " fewer replicas are copied in the background, and rebalancing"
                        + " removes extra ones; check the"
                        + " progress with 'walrus topic describe %s'.")
                .formatted(
                        set.topic(),
                        set.replicas() == 0
                                ? "the cluster's default number of replicas"
                                : counted(set.replicas()),
                        set.topic());
    }

    /** Likewise. */
    public static String next(Command.Factor set) {
        return ("OK: new segments will have %s. Existing segments with"
                        + " fewer replicas are copied in the background, and rebalancing"
                        + " removes extra ones; check the"
                        + " progress with 'walrus cluster health'.")
                .formatted(counted(set.replicas()));
    }

    private static String counted(int replicas) {
        return replicas == 1 ? "1 replica" : replicas + " replicas if there are enough nodes";
    }
}
