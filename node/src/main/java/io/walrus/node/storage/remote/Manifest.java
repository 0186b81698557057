package io.walrus.node.storage.remote;

import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentSize;
import io.walrus.metadata.codec.MetadataCodec;
import io.walrus.metadata.codec.MetadataFormatException;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * The object that lists the pieces of a folded segment, in the order of their offsets. It is a
 * versioned document of {@link MetadataCodec} in a gzip member, which supplies the checksum.
 */
public record Manifest(List<Piece> pieces) {
    private static final String NAME = "manifest";
    private static final int BYTES_MAX = 16 << 20;

    /**
     * One object with entries, which is never a manifest itself.
     *
     * @param number the number that its segment had before it was folded
     * @param start the offset in the folded segment of the object's offset 0
     */
    public record Piece(int number, long start, SegmentSize size, RemoteCopy copy) {}

    public Manifest {
        pieces = List.copyOf(pieces);
    }

    public byte[] encode() throws IOException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new GZIPOutputStream(bytes)) {
            out.write(new MetadataCodec().encode(NAME, this));
        }
        return bytes.toByteArray();
    }

    /** Returns empty if the bytes are damaged. */
    public static Optional<Manifest> decode(byte[] bytes) {
        try (var in = new GZIPInputStream(new ByteArrayInputStream(bytes))) {
            return Optional.of(
                    new MetadataCodec().decode(NAME, Manifest.class, in.readNBytes(BYTES_MAX)));
        } catch (IOException | MetadataFormatException damaged) {
            return Optional.empty();
        }
    }
}
