package io.walrus.node.operation.group;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.protocol.TopicRecord;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;

/**
 * The key of an entry as one number: the CRC32C of the record's key, or else of the UTF-8 bytes of
 * the key in its {@link KeyedEntry} envelope. Keys that share a number wait for each other, which
 * keeps both in order. The number is stored, so this function must never change.
 */
final class EntryKey {

    private EntryKey() {}

    /** Returns {@link KeyQueues#NO_KEY} if the entry has no key. */
    static int of(TopicRecord record) {
        Buffer key = record.key();
        if (key != null) {
            return of(key.getBytes());
        }
        return KeyedEntry.read(record.payload())
                .map(entry -> of(entry.key().getBytes(StandardCharsets.UTF_8)))
                .orElse(KeyQueues.NO_KEY);
    }

    private static int of(byte[] key) {
        var sum = new CRC32C();
        sum.update(key);
        int number = (int) sum.getValue();
        return number == KeyQueues.NO_KEY ? 1 : number;
    }
}
