package io.walrus.cli.access;

import io.walrus.internal.Policy;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Option;

/** The resources that a {@code walrus acl} command names. */
final class ResourceOptions {
    /** The types of resources, each with the operations that apply to it. */
    enum Type {
        TOPIC("read write create delete alter describe describe-configs alter-configs"),
        GROUP("read delete describe describe-configs alter-configs"),
        TRANSACTIONAL_ID("write describe two-phase-commit"),
        CLUSTER(
                "create delete alter describe describe-configs alter-configs cluster-action idempotent-write");

        private final String operations;

        Type(String operations) {
            this.operations = operations;
        }

        String word() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns the protocol's word for an operation, which may be written as in Kafka. */
        String operation(PolicyCommand command, String typed) {
            for (String word : (operations + " all").split(" ", -1)) {
                if (word.replace("-", "").equalsIgnoreCase(typed.replaceAll("[-_]", ""))) {
                    return word;
                }
            }
            throw command.usageError(
                    "the operations for --%s are %s and all, got '%s'"
                            .formatted(word(), operations.replace(" ", ", "), typed));
        }
    }

    /** A resource's name, a prefix followed by {@code *}, or {@code *} alone. */
    record Named(Type type, String text) {
        boolean isPrefix() {
            return text.length() > 1 && text.endsWith("*");
        }

        String name() {
            return isPrefix() ? text.substring(0, text.length() - 1) : text;
        }

        /** Refuses what is probably a mistake, because no resource would match. */
        void check(PolicyCommand command) {
            command.require(
                    text.matches(type == Type.TOPIC ? "[A-Za-z0-9._-]*\\*?" : "[^*]*\\*?")
                            && !text.isEmpty(),
                    "--%s: expected %s, a prefix followed by *, or * alone, got '%s'"
                            .formatted(
                                    type.word(),
                                    type == Type.TOPIC ? "the name of one whole topic" : "a name",
                                    text));
        }

        /** Returns whether some resource matches both this and the ACL. */
        boolean overlaps(Policy.Rule acl) {
            return acl.resource().equals(type.word())
                    && (text.equals("*")
                            || acl.name().equals("*")
                            || acl.name().equals(name())
                            || (isPrefix() && acl.name().startsWith(name()))
                            || (acl.pattern().equals("prefixed") && name().startsWith(acl.name())));
        }
    }

    @Option(names = "--topic", paramLabel = "NAME", description = "A topic.")
    private List<String> topics = List.of();

    @Option(
            names = "--group",
            paramLabel = "NAME",
            description = "A group of workers, or a Kafka consumer group.")
    private List<String> groups = List.of();

    @Option(names = "--transactional-id", paramLabel = "NAME", description = "A transactional id.")
    private List<String> ids = List.of();

    @Option(
            names = "--cluster",
            description = "The cluster itself, with its nodes, users, ACLs and quotas.")
    private boolean isCluster;

    List<Named> all() {
        var all = new ArrayList<Named>();
        topics.forEach(text -> all.add(new Named(Type.TOPIC, text)));
        groups.forEach(text -> all.add(new Named(Type.GROUP, text)));
        ids.forEach(text -> all.add(new Named(Type.TRANSACTIONAL_ID, text)));
        if (isCluster) {
            all.add(new Named(Type.CLUSTER, "kafka-cluster"));
        }
        return all;
    }

    boolean has(Type type) {
        return all().stream().anyMatch(named -> named.type() == type);
    }
}
