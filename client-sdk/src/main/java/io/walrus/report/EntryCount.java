package io.walrus.report;

/**
 * The number of entries among some offsets of a partition, which is the reply to {@code COUNT}.
 *
 * @param isExact false if the number is an upper bound, because it may include holes
 */
public record EntryCount(long entries, boolean isExact) {}
