package io.walrus.node.command.demo;

import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Computes the digest of each file from the entries that are read back. Not thread-safe. */
final class DemoDigests {

    private final DemoSource source;
    private final MessageDigest sha256 = DemoSource.sha256();
    private final List<String> digests = new ArrayList<>();
    private int entries;
    private int entriesOfFile;

    DemoDigests(DemoSource source) {
        this.source = source;
        finishCompleteFiles();
    }

    void add(Buffer entry) {
        sha256.update(entry.getBytes());
        entries++;
        entriesOfFile++;
        finishCompleteFiles();
    }

    /** Returns one digest for each file, or fails if there were too few or too many entries. */
    List<String> finish() throws IOException {
        if (entries != source.entries().size()) {
            throw new IOException(
                    "wrote %s entries, but read %s".formatted(source.entries().size(), entries));
        }
        return digests;
    }

    /** An empty file has no entries, so several files can end at the same entry. */
    private void finishCompleteFiles() {
        while (digests.size() < source.files().size()
                && entriesOfFile == source.files().get(digests.size()).entries()) {
            digests.add(HexFormat.of().formatHex(sha256.digest()));
            entriesOfFile = 0;
        }
    }
}
