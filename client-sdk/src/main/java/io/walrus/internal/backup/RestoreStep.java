package io.walrus.internal.backup;

import io.walrus.internal.JsonDocument;
import io.walrus.protocol.BackupCommand;
import io.walrus.report.ReportJson;
import io.walrus.report.ReportJson.OmitEmpty;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** The step of a {@link RestoreRequest}. {@link BackupCommand.Restore} describes their effects. */
public sealed interface RestoreStep extends JsonDocument {

    /** The contents of a backup that require feature level 9. */
    record Features(
            @OmitEmpty boolean isCompacted,
            @OmitEmpty @ReportJson.Key("transactions") boolean hasTransactions)
            implements JsonDocument, ReportJson.Inline {
        public static final Features NONE = new Features(false, false);
    }

    /**
     * Starts or resumes a restore of the whole cluster.
     *
     * @param partitions if present, the node checks it against its limit
     */
    record Begin(Optional<Integer> partitions, Features features, ClusterSettings cluster)
            implements RestoreStep, ReportJson.Inline {}

    /** Fails if the restore could not begin, and changes nothing. */
    record Check(Begin begin) implements RestoreStep {
        @Override
        public Features features() {
            return begin.features();
        }
    }

    /** Starts or resumes a restore of single topics. */
    record BeginTopics(int partitions, Features features, List<String> topics)
            implements RestoreStep {}

    /** Records a partition whose segments are loaded. */
    record Stage(SavedPartition snapshot) implements RestoreStep {}

    /** Fails unless the node can read the stores of these objects. */
    record Reach(List<String> keys) implements RestoreStep {}

    /** Records a partition from its catalog in an object store, which is in URL-safe Base64. */
    record Attach(long id, String catalog) implements RestoreStep {
        public static Attach of(long id, byte[] catalog) {
            return new Attach(id, Base64.getUrlEncoder().withoutPadding().encodeToString(catalog));
        }

        public byte[] catalogBytes() {
            return Base64.getUrlDecoder().decode(catalog);
        }
    }

    /** Publishes the staged partitions, if both numbers match. */
    record Finish(int partitions, int lostSegments) implements RestoreStep {}

    /** Abandons the restore. */
    record Abort() implements RestoreStep {}

    /** Returns the features that the step announces. */
    default Features features() {
        return Features.NONE;
    }
}
