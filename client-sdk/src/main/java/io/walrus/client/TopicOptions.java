package io.walrus.client;

import io.walrus.protocol.ConfigCommand;
import io.walrus.protocol.internal.TopicOption;
import java.math.BigDecimal;
import java.util.Map;
import java.util.TreeMap;

/**
 * How a topic is compressed, compacted and tiered, for {@link WalrusClient#register(String,
 * TopicOptions)} and {@link WalrusClient#configure}. Whatever is not set here stays as it is on the
 * topic. Kafka's clients see each option as a topic config.
 */
public final class TopicOptions {

    private final Map<String, String> settings = new TreeMap<>();

    /** Creates options that change nothing. */
    public TopicOptions() {}

    /**
     * Sets whether the topic keeps only the latest record of each key ({@code cleanup.policy}). The
     * records that compaction removes cannot be recovered. Entries without a key are kept.
     *
     * <p>A retention rule of the topic's own continues to apply, but the cluster's rule does not.
     * By default, a topic is not compacted.
     */
    public TopicOptions setCompacted(boolean isCompacted) {
        return set(TopicOption.CLEANUP_POLICY, isCompacted ? "compact" : "delete");
    }

    /**
     * Sets how long a record is safe from compaction ({@code min.compaction.lag.ms}). The default
     * is 0.
     */
    public TopicOptions setCompactionLagMillisMin(long millis) {
        return set(TopicOption.COMPACTION_LAG_MILLIS_MIN, Long.toString(millis));
    }

    /**
     * Sets the age at which a record makes compaction start, even in the open segment ({@code
     * max.compaction.lag.ms}). By default, there is no such limit.
     */
    public TopicOptions setCompactionLagMillisMax(long millis) {
        return set(TopicOption.COMPACTION_LAG_MILLIS_MAX, Long.toString(millis));
    }

    /**
     * Sets how long a tombstone stays after it was first compacted ({@code delete.retention.ms}). A
     * reader that takes longer to reach the end can miss a deletion. The default is one day.
     */
    public TopicOptions setTombstoneRetentionMillis(long millis) {
        return set(TopicOption.TOMBSTONE_MILLIS, Long.toString(millis));
    }

    /**
     * Sets the share of a partition, from 0 to 1, that must be uncompacted for compaction to start
     * ({@code min.cleanable.dirty.ratio}). The default is 0.5.
     */
    public TopicOptions setDirtyRatioMin(double ratio) {
        return set(
                TopicOption.DIRTY_RATIO_MIN,
                Double.isFinite(ratio)
                        ? BigDecimal.valueOf(ratio).toPlainString()
                        : Double.toString(ratio));
    }

    /** Sets the age at which a segment is sealed ({@code segment.ms}). */
    public TopicOptions setSegmentMillis(long millis) {
        return set(TopicOption.SEGMENT_MILLIS, Long.toString(millis));
    }

    /**
     * Sets whether sealed segments are compressed ({@code compression.type}), as they are by
     * default. Segments that are already compressed stay so.
     */
    public TopicOptions setCompressed(boolean isCompressed) {
        return set(TopicOption.COMPRESSION_TYPE, isCompressed ? "" : "uncompressed");
    }

    /**
     * Sets whether sealed segments are uploaded to the cluster's object store ({@code
     * remote.storage.enable}). Unless the topic has a local limit, they then stay on the nodes for
     * one hour. This has no effect on a compacted topic, or in a cluster without a store. Offloaded
     * segments remain readable when it is turned off.
     */
    public TopicOptions setTiered(boolean isTiered) {
        return set(TopicOption.REMOTE_STORAGE, Boolean.toString(isTiered));
    }

    /**
     * Sets the age at which an uploaded segment leaves the nodes ({@code local.retention.ms}), or
     * -1 for no limit.
     */
    public TopicOptions setLocalRetentionMillis(long millis) {
        return set(TopicOption.LOCAL_RETENTION_MILLIS, Long.toString(millis));
    }

    /**
     * Sets the local size of a partition above which uploaded segments leave the nodes ({@code
     * local.retention.bytes}), or -1 for no limit, which is the default.
     */
    public TopicOptions setLocalRetentionBytes(long bytes) {
        return set(TopicOption.LOCAL_RETENTION_BYTES, Long.toString(bytes));
    }

    /** Returns the options that are set, as {@link ConfigCommand} takes them. */
    public Map<String, String> settings() {
        return Map.copyOf(settings);
    }

    private TopicOptions set(TopicOption option, String value) {
        settings.put(option.key(), value);
        return this;
    }

    @Override
    public String toString() {
        return settings.toString();
    }
}
