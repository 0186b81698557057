package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.NullableKey;
import io.walrus.protocol.BackupCommand;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.List;
import java.util.Optional;

/**
 * The reply to {@link BackupCommand.Catalog}.
 *
 * @param partitions one page, in the order of the ids
 * @param featureLevel missing before 0.5.0
 * @param compression whether the feature level is at least 10, which is all that 0.4.0 reports or
 *     reads
 * @param hasPolicy whether the cluster has users, ACLs or quotas, or enforces logins
 * @param restoringTopics the unfinished restore of single topics, if any. The key is missing before
 *     0.3.0.
 * @param restoring the id of the unfinished restore of the whole cluster
 */
public record ClusterCatalog(
        ClusterSettings cluster,
        List<Listed> partitions,
        Optional<Integer> featureLevel,
        Optional<Boolean> compression,
        @OmitEmpty @ReportJson.Key("policy") boolean hasPolicy,
        NullableKey<Reservation> restoringTopics,
        Optional<String> restoring)
        implements JsonDocument {

    private static final int COMPRESSION_LEVEL = 10;

    /** One partition of the cluster. */
    public record Listed(String name, long id, boolean isInternal) implements JsonDocument {}

    /** The names and the consecutive ids that a restore of single topics has reserved. */
    public record Reservation(String backup, List<String> topics, long firstId)
            implements JsonDocument {}

    /** Returns whether the cluster has at least this feature level, which must be 10 or higher. */
    public boolean hasLevel(int level) {
        return featureLevel.orElse(compression.orElse(false) ? COMPRESSION_LEVEL : 0) >= level;
    }

    /** Returns the reason for refusing an action that needs a level which the cluster lacks. */
    public String describeLackOf(int level, String action) {
        return "%s requires feature level %s, but the cluster is at %s, so nothing was changed; upgrade all its nodes, and run 'walrus cluster upgrade'"
                .formatted(
                        action,
                        level,
                        featureLevel.map(own -> "level " + own).orElse("a lower level"));
    }

    /**
     * Returns whether the node can abort a restore, and can restore single topics, compacted topics
     * and transactions.
     */
    public boolean hasExtendedRestores() {
        return restoringTopics.exists();
    }

    /** Returns the id of the unfinished restore of either kind. */
    public Optional<String> pendingRestore() {
        return restoring.or(() -> restoringTopics.value().map(Reservation::backup));
    }

    /** Returns the first id that this restore has reserved, or empty if it is not pending. */
    public Optional<Long> firstIdOf(String restoreId) {
        return restoringTopics
                .value()
                .filter(reserved -> reserved.backup().equals(restoreId))
                .map(Reservation::firstId);
    }

    /** Returns whether the page starts with this partition. */
    public boolean startsWith(long partitionId) {
        return !partitions.isEmpty() && partitions.get(0).id() == partitionId;
    }
}
