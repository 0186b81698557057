package io.walrus.cli.transfer;

import io.walrus.internal.store.AtomicFile;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.util.zip.GZIPOutputStream;

/** A file that an export appends to, after removing what an interrupted export left incomplete. */
final class ExportFile implements AutoCloseable {

    private static final int BUFFER_BYTES = 64 << 10;
    private static final String COPY_SUFFIX = ".new";

    private final Path file;
    private final FileChannel channel;
    private final OutputStream out;

    private ExportFile(Path file, boolean isZipped) throws IOException {
        this.file = file;
        channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
        OutputStream plain = new BufferedOutputStream(Channels.newOutputStream(channel));
        out = isZipped ? new GZIPOutputStream(plain, BUFFER_BYTES) : plain;
    }

    /**
     * Repairs the end of the file and opens it.
     *
     * @param isZipped whether a new file is compressed
     */
    static ExportFile open(Path file, boolean isZipped, ExportEnd end) throws IOException {
        GzipFile gzip = end.gzip();
        if (end.isTorn()) {
            if (gzip == null) {
                truncate(file, end.keptBytes());
            } else if (end.keptBytes() == gzip.verifiedBytes()) {
                truncate(file, gzip.verifiedEnd());
            } else {
                rewrite(gzip, end.keptBytes());
            }
        }
        var opened = new ExportFile(file, isZipped || gzip != null);
        if (end.lacksNewline()) {
            opened.out.write('\n');
        }
        return opened;
    }

    private static void truncate(Path file, long bytes) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.truncate(bytes);
        }
    }

    /** A gzip member cannot be shortened in place, so a durable copy replaces the file. */
    private static void rewrite(GzipFile gzip, long bytes) throws IOException {
        Path file = gzip.path().toRealPath();
        AtomicFile.write(
                file,
                COPY_SUFFIX,
                out -> {
                    copyPermissions(file, file.resolveSibling(file.getFileName() + COPY_SUFFIX));
                    var zipped = new GZIPOutputStream(out, BUFFER_BYTES);
                    try (InputStream in = gzip.open(bytes)) {
                        in.transferTo(zipped);
                    }
                    zipped.finish();
                });
    }

    private static void copyPermissions(Path from, Path to) throws IOException {
        var view = Files.getFileAttributeView(to, PosixFileAttributeView.class);
        if (view != null) {
            view.setPermissions(Files.getPosixFilePermissions(from));
        }
    }

    OutputStream out() {
        return out;
    }

    /** Returns when everything is on the disk. */
    @Override
    public void close() throws IOException {
        try (channel) {
            if (out instanceof GZIPOutputStream zipped) {
                zipped.finish();
            }
            out.flush();
            if (Files.isRegularFile(file)) {
                channel.force(true);
            }
        }
    }
}
