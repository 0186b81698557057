package io.walrus.wal.disk;

/**
 * The memory mappings of all logs in a process. The system limits their number, and a JVM that
 * reaches the limit crashes. Any thread.
 */
public interface Mappings {

    /** Returns the number of mappings. */
    int count();

    /**
     * Returns the system's limit, which also covers the JVM's own mappings, or 0 if this JVM cannot
     * unmap files.
     */
    int max();
}
