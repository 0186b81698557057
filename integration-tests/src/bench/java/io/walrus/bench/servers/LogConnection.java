package io.walrus.bench.servers;

import java.io.Closeable;
import java.io.IOException;
import java.util.function.LongConsumer;

/**
 * One connection to a server. One thread; a refusal is an {@link IOException} with the server's
 * words.
 */
interface LogConnection extends Closeable {
    void create(String log) throws IOException;

    void delete(String log) throws IOException;

    /** How many entries the server says it has. */
    long count(String log) throws IOException;

    /** Who appends entries of that size to a log. */
    Appender appender(String log, int entryBytes) throws IOException;

    /** Who reads a log from its first entry on, and then what is appended. */
    Reader reader(String log) throws IOException;

    /** Creates a group of workers that begins at the first entry. */
    void createGroup(String log, String group) throws IOException;

    void deleteGroup(String log, String group) throws IOException;

    /**
     * @param entriesMax how many it takes at once
     */
    Worker worker(String log, String group, String name, int entriesMax) throws IOException;

    /** How many entries of the log the group has not done. */
    long unfinished(String log, String group) throws IOException;

    /** A consumer. */
    interface Reader {
        /** Waits a while for entries, hands out their numbers and returns how many there were. */
        int read(LongConsumer entries) throws IOException;
    }

    /** One of those who share the entries. */
    interface Worker {
        /** Likewise, for entries that nobody else has. */
        int take(LongConsumer entries) throws IOException;

        /** Says that all that was taken is done. */
        void acknowledge() throws IOException;
    }
}
