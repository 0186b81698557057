package io.walrus.wal.disk;

/**
 * The memory mappings of all logs in a process. The system limits their number, and a JVM that
 * reaches the limit crashes. Any thread.
 */
public interface Mappings {

    /** How many there are, including those that are unused and not collected yet. */
    int count();

    /** The system's limit, which also covers the JVM's own mappings. */
    int max();

    /** Frees the unused ones, which takes a full garbage collection. */
    void collect();
}
