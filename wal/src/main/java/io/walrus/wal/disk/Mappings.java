package io.walrus.wal.disk;

/**
 * The memory mappings of all logs in a process. The system limits their number, and a JVM that
 * reaches the limit crashes. Any thread.
 */
public interface Mappings {

    /** Allows no stream file to be mapped. */
    Mappings NONE =
            new Mappings() {
                @Override
                public int count() {
                    return 0;
                }

                @Override
                public int max() {
                    return 0;
                }
            };

    /** Returns the number of mappings. */
    int count();

    /**
     * Returns the system's limit, which also covers the JVM's own mappings, or 0 if stream files
     * must not be mapped, because the system cannot delete them while they are.
     */
    int max();

    /** Returns how many mappings the logs may have. The rest is left to the JVM. */
    default int budget() {
        return max() / 4 * 3;
    }
}
