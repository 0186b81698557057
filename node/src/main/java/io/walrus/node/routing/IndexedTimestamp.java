package io.walrus.node.routing;

/**
 * What a segment's index knows about a timestamp. It dates a record with a negative timestamp at
 * its append, so both values are bounds, and a search must read the record.
 *
 * @param offset in the segment; no earlier record is dated that late
 * @param latest in milliseconds since 1970; no record is dated later
 */
public record IndexedTimestamp(long offset, long latest) {}
