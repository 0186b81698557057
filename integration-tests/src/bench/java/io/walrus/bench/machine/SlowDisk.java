package io.walrus.bench.machine;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Delays the syncs of servers in any language, through {@code slow-sync.c}. */
public final class SlowDisk {
    private static final int DELAY_POSITION = 0;
    private static final int COUNT_POSITION = Long.BYTES;

    private final List<String> prefix;
    private final ByteBuffer control;

    /** Creates a disk that has no delay yet. */
    public SlowDisk(Path controlFile) throws IOException, InterruptedException {
        Files.write(controlFile, new byte[2 * Long.BYTES]);
        try (var file =
                FileChannel.open(controlFile, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            control =
                    file.map(FileChannel.MapMode.READ_WRITE, 0, file.size())
                            .order(ByteOrder.nativeOrder());
        }
        try {
            prefix = List.of(Programs.compiled("slow-sync").toString(), controlFile.toString());
            Programs.run(command(List.of("true")));
        } catch (IOException failed) {
            throw new IOException(
                    "delaying syncs needs a C compiler and Linux 5.19 or newer: "
                            + failed.getMessage(),
                    failed);
        }
    }

    /** Returns the command line that runs a server on this disk. */
    public List<String> command(List<String> server) {
        return Stream.concat(prefix.stream(), server.stream()).toList();
    }

    /** Also affects the servers that are already running. */
    public void delaySyncs(Duration delay) {
        control.putLong(DELAY_POSITION, delay.toNanos());
    }

    public long delayedSyncs() {
        return control.getLong(COUNT_POSITION);
    }
}
