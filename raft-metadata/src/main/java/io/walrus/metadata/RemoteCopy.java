package io.walrus.metadata;

import java.util.List;
import java.util.Objects;

/**
 * A sealed segment's copy in the cluster's object store.
 *
 * @param key the object's key below the store's location
 * @param isManifest whether the object only lists the objects of segments that were folded into one
 * @param bytes the size of the object, or of all that a manifest lists
 * @param tailBytes the length of the summary and the index at the end of the object, or of the
 *     whole manifest
 * @param records the number of entries without markers and aborted records
 * @param timestampMillisMax the latest timestamp of an entry, or -1 if there is none
 * @param aborted the aborted transactions that have no marker in the object. Folding copies them
 *     here from the {@link TransactionCheckpoint}, which then forgets them
 * @param isMissing whether a working store was found to lack the object, or to have damaged it
 * @param isManifestLost whether that applies to a manifest itself, and not just to a piece
 */
public record RemoteCopy(
        String key,
        boolean isManifest,
        long bytes,
        int tailBytes,
        long records,
        long timestampMillisMax,
        List<Long> aborted,
        boolean isMissing,
        boolean isManifestLost) {
    public RemoteCopy {
        Objects.requireNonNull(key, "key");
        aborted = List.copyOf(aborted);
    }

    /** Describes an object, or a manifest that is not known to be lost. */
    public RemoteCopy(
            String key,
            boolean isManifest,
            long bytes,
            int tailBytes,
            long records,
            long timestampMillisMax,
            List<Long> aborted,
            boolean isMissing) {
        this(
                key,
                isManifest,
                bytes,
                tailBytes,
                records,
                timestampMillisMax,
                aborted,
                isMissing,
                false);
    }

    /** Describes an object that has just been uploaded. */
    public static RemoteCopy of(
            String key, long bytes, int tailBytes, long records, long timestampMillisMax) {
        return new RemoteCopy(
                key, false, bytes, tailBytes, records, timestampMillisMax, List.of(), false);
    }

    /**
     * Returns whether some pieces may be intact, so that the segment must not be skipped or given
     * up as a whole.
     */
    public boolean awaitsUnfolding() {
        return isManifest && isMissing && !isManifestLost;
    }

    RemoteCopy withMissing(boolean missing) {
        return with(missing, missing && isManifestLost);
    }

    RemoteCopy withManifestLost() {
        return with(true, isManifest);
    }

    private RemoteCopy with(boolean missing, boolean manifestLost) {
        return new RemoteCopy(
                key,
                isManifest,
                bytes,
                tailBytes,
                records,
                timestampMillisMax,
                aborted,
                missing,
                manifestLost);
    }
}
