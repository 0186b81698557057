package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.internal.JsonDocument.UnknownKeys;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.Optional;

/**
 * The settings of a cluster, which a snapshot stores and a restore of the whole cluster applies.
 *
 * @param id always reported by a node, but optional in a request to restore
 * @param version the version of the metadata, which no partition's id exceeds
 * @param hasTransactions whether the cluster has transaction coordinators
 */
public record ClusterSettings(
        Optional<String> id,
        long version,
        long epochFloor,
        int replicas,
        String retention,
        @OmitEmpty @ReportJson.Key("transactions") boolean hasTransactions,
        UnknownKeys unknown)
        implements JsonDocument {}
