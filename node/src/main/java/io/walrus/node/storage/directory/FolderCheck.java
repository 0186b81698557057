package io.walrus.node.storage.directory;

import io.walrus.metadata.BootHistory;
import java.util.Optional;

/** Decides whether a node may start on its two folders. Pure functions. */
public final class FolderCheck {

    /**
     * What {@code metadata/} says about a store that has become a member.
     *
     * @param stamp the stamp that this store last wrote; empty if it has written none
     */
    public record Member(
            String clusterId,
            int nodeId,
            String storeId,
            BootHistory boots,
            Optional<StoreStamp> stamp) {}

    /** What {@code log/} holds. */
    public enum Content {
        /** The folder is missing, or no log was ever opened in it. */
        NOTHING,
        /** A log without segments. */
        EMPTY_LOG,
        /** A log with segments. */
        ENTRIES
    }

    /** The node starts on the first two verdicts, and refuses to on all others. */
    public enum Verdict {
        /** The folders belong together, or a new store starts without entries. */
        START,
        /** A new store keeps the entries, provided that it joins the cluster of their stamp. */
        KEEP_LOG,
        /** A member has no log. */
        LOG_MISSING,
        /** The log belongs to another store, node or cluster. */
        LOG_FOREIGN,
        /** The log is an older copy than the metadata. */
        LOG_OLDER,
        /** The metadata is an older copy than the log. */
        METADATA_OLDER,
        /** The node would found a new cluster on the entries of another one. */
        METADATA_MISSING,
        /** A new store would take entries that no stamp assigns to a cluster. */
        ORIGIN_UNKNOWN
    }

    private FolderCheck() {}

    /**
     * Returns the verdict for a directory whose {@code metadata/} is that of a member.
     *
     * @param logStamp the stamp in {@code log/}
     */
    public static Verdict ofMember(Member member, Content content, Optional<StoreStamp> logStamp) {
        if (content == Content.NOTHING) {
            return Verdict.LOG_MISSING;
        }
        if (logStamp.isEmpty()) {
            // Earlier releases write no stamp, so their directories are adopted.
            if (member.stamp().isEmpty()) {
                return Verdict.START;
            }
            return content == Content.ENTRIES ? Verdict.LOG_FOREIGN : Verdict.LOG_MISSING;
        }
        StoreStamp found = logStamp.get();
        if (member.stamp().equals(logStamp) && found.nodeId() == member.nodeId()) {
            // After 'walrus node recover' both stamps still name the former cluster.
            return Verdict.START;
        }
        if (!found.clusterId().equals(member.clusterId()) || found.nodeId() != member.nodeId()) {
            return Verdict.LOG_FOREIGN;
        }
        if (!found.storeId().equals(member.storeId())) {
            // A new store that kept its log may have stopped between joining and stamping.
            return member.stamp().isEmpty() ? Verdict.START : Verdict.LOG_FOREIGN;
        }
        if (found.boot() < member.stamp().map(StoreStamp::boot).orElse(0L)) {
            return Verdict.LOG_OLDER;
        }
        return member.boots().includes(found.boot()) ? Verdict.START : Verdict.METADATA_OLDER;
    }

    /**
     * Returns the verdict for a directory that is not a member yet.
     *
     * @param joins whether the node joins a cluster instead of founding one
     * @param logStamp the stamp in {@code log/}
     */
    public static Verdict ofNewStore(
            int nodeId, boolean joins, Content content, Optional<StoreStamp> logStamp) {
        if (content != Content.ENTRIES) {
            return Verdict.START;
        }
        if (!joins) {
            return Verdict.METADATA_MISSING;
        }
        if (logStamp.isEmpty()) {
            return Verdict.ORIGIN_UNKNOWN;
        }
        return logStamp.get().nodeId() == nodeId ? Verdict.KEEP_LOG : Verdict.LOG_FOREIGN;
    }
}
