package io.walrus.client;

/**
 * The topic offsets that a partition retains. It is empty if both are equal.
 *
 * @param start the offset of the oldest retained entry
 * @param end the offset that the next entry will get
 */
public record OffsetRange(long start, long end) {}
