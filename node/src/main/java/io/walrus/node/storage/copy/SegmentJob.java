package io.walrus.node.storage.copy;

/**
 * Background work on this node's copy of a sealed segment, in short steps. The methods block, and
 * run on one storage worker at a time.
 */
public sealed interface SegmentJob permits PackJob, DescribeJob, HashJob {

    boolean isRunning();

    /** Does the next step, and returns the number of bytes that it has read. */
    long step();

    /** Deletes what an unfinished job has written. Call it after the last step, or a failure. */
    void close();
}
