package io.walrus.it.example;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.walrus.wal.Entry;
import io.walrus.wal.FsyncPolicy;
import io.walrus.wal.Wal;
import io.walrus.wal.WalOptions;
import java.nio.file.Path;

public final class EmbeddedLog {
    public static void main(String[] args) {
        WalOptions options = WalOptions.in(Path.of(args[0])).fsync(FsyncPolicy.each());
        try (Wal wal = Wal.open(options)) {
            // Creates the topic if necessary, and returns once the entry is on disk.
            wal.append("events", "hello".getBytes(UTF_8));

            // Passing true advances the topic's cursor, which survives a restart.
            Entry entry = wal.readNext("events", true).orElseThrow();
            System.out.println(entry.offset() + ": " + new String(entry.bytes(), UTF_8));
        }
    }
}
