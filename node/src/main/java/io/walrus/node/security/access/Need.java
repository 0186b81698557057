package io.walrus.node.security.access;

import io.walrus.metadata.Acl;
import io.walrus.metadata.Acl.Operation;
import io.walrus.metadata.Acl.Resource;
import io.walrus.metadata.TopicKind;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A right that a request needs.
 *
 * @param name the resource, or null for every resource of its type
 */
public record Need(Operation operation, Resource resource, @Nullable String name) {
    /** The rights that allow a report about the whole cluster. */
    public static final List<Need> OVERVIEW =
            List.of(
                    onCluster(Operation.DESCRIBE),
                    onEvery(Operation.DESCRIBE, Resource.TOPIC),
                    onEvery(Operation.DESCRIBE, Resource.GROUP),
                    onEvery(Operation.DESCRIBE, Resource.TRANSACTIONAL_ID));

    /** Takes the name of a topic or of one of its partitions. */
    public static Need onTopic(Operation operation, String name) {
        int at = name.indexOf('@');
        return new Need(operation, Resource.TOPIC, at < 0 ? name : name.substring(0, at));
    }

    /** Takes the name of a worker group, a named cursor or a Kafka group. */
    public static Need onGroup(Operation operation, String name) {
        return new Need(operation, Resource.GROUP, name);
    }

    /** As in Kafka, the right on the cluster allows deleting any topic, but not trimming one. */
    static List<Need> toDeleteTopic(Rights rights, String name) {
        Need onCluster = onCluster(Operation.DELETE);
        return onCluster.missingIn(rights) == null && !TopicKind.of(name).isInternal()
                ? List.of(onCluster)
                : List.of(onTopic(Operation.DELETE, name), onTopic(Operation.DESCRIBE, name));
    }

    static Need onCluster(Operation operation) {
        return new Need(operation, Resource.CLUSTER, Acl.CLUSTER_NAME);
    }

    static Need onEvery(Operation operation, Resource resource) {
        return new Need(operation, resource, null);
    }

    /** Returns the first right that a client lacks, or null if it has them all. */
    static @Nullable Need firstMissing(Rights rights, List<Need> needs) {
        for (int i = 0; i < needs.size(); i++) {
            Need missing = needs.get(i).missingIn(rights);
            if (missing != null) {
                return missing;
            }
        }
        return null;
    }

    @Nullable Need missingIn(Rights rights) {
        boolean isAllowed =
                name == null
                        ? rights.mayAll(operation, resource)
                        : rights.decide(operation, resource, name).isAllowed();
        if (!isAllowed && !(isCreation() && onCluster(operation).missingIn(rights) == null)) {
            return this;
        }
        return resource == Resource.TOPIC && name != null && TopicKind.of(name).isInternal()
                ? missingForInternalTopic(rights)
                : null;
    }

    /** It holds the state of other teams, which a wildcard or a short prefix must not expose. */
    private @Nullable Need missingForInternalTopic(Rights rights) {
        Need missing = firstMissing(rights, OVERVIEW);
        return missing != null || operation == Operation.DESCRIBE
                ? missing
                : onCluster(Operation.ALTER).missingIn(rights);
    }

    /** Returns whether a rule denies the right, as opposed to none allowing it. */
    boolean isDeniedBy(Rights rights) {
        Rights.Decision decision = rights.decide(operation, resource, Objects.requireNonNull(name));
        return !decision.isAllowed() && decision.rule() != null;
    }

    /** As in Kafka, this right on the cluster covers every topic. */
    private boolean isCreation() {
        return operation == Operation.CREATE && resource == Resource.TOPIC;
    }

    @Override
    public String toString() {
        String target =
                name == null
                        ? "every " + wordOf(resource)
                        : wordOf(resource) + " '" + name.replaceAll("\\p{C}", "?") + "'";
        return "'%s' on %s%s"
                .formatted(
                        wordOf(operation),
                        resource == Resource.CLUSTER ? "the cluster" : target,
                        isCreation() ? " or on the cluster" : "");
    }

    private static String wordOf(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
