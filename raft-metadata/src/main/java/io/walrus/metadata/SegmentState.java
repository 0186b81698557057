package io.walrus.metadata;

/** The states of a segment. A segment only ever moves to a later state. */
public enum SegmentState {
    /** The leader may append while it holds its lease. */
    OPEN,
    /** The leader has failed. No node may append, and the entry count is not known yet. */
    SEALING,
    /** The entry count is known and will never change. */
    SEALED
}
