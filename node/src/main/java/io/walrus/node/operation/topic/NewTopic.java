package io.walrus.node.operation.topic;

import io.walrus.metadata.MetadataCommand.Placement;
import io.walrus.metadata.RetentionRule;
import io.walrus.node.task.Shares;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * A topic to create.
 *
 * @param replicas the target number of replicas, or 0 for the cluster default
 * @param retention the retention rule, or empty for the cluster default
 * @param assigned the placement of each partition, or empty to leave them to the cluster
 * @param user whose {@linkplain Shares share} the partitions count towards
 */
public record NewTopic(
        String name,
        int partitions,
        int replicas,
        Optional<RetentionRule> retention,
        Map<String, String> settings,
        List<Placement> assigned,
        String user) {

    /** A topic that counts towards no share. */
    public NewTopic(
            String name,
            int partitions,
            int replicas,
            Optional<RetentionRule> retention,
            Map<String, String> settings,
            List<Placement> assigned) {
        this(name, partitions, replicas, retention, settings, assigned, Shares.EXEMPT);
    }

    /** A topic without settings, whose nodes the cluster chooses. */
    public NewTopic(String name, int partitions, int replicas) {
        this(name, partitions, replicas, Optional.empty(), Map.of(), List.of());
    }

    public NewTopic chargedTo(String creator) {
        return new NewTopic(name, partitions, replicas, retention, settings, assigned, creator);
    }
}
