package io.walrus.metadata;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Replaces a partition's {@link ProducerCheckpoint}, and carries only the bytes that are new.
 *
 * <p>The command applies only to the checkpoint from which it was made. If the partition has
 * another one, the command changes nothing, and is refused unless that checkpoint covers {@code
 * segment}.
 *
 * @param segment the segment of the new checkpoint, which may be that of the old one
 * @param baseSegment the segment of the old checkpoint
 * @param baseChecksum the CRC-32C of the old checkpoint's bytes
 * @param pieces the new checkpoint's bytes, in order
 */
public record PatchProducers(
        String topic,
        long topicId,
        int segment,
        int baseSegment,
        long baseChecksum,
        List<Piece> pieces)
        implements MetadataCommand.OfTopics {

    /** A shorter range takes less space as new bytes than as a piece of its own. */
    private static final int BLOCK_BYTES = 32;

    /** New bytes, followed by the range {@code [from, to)} of the old checkpoint. */
    public record Piece(String base64, int from, int to) {
        public Piece {
            if (from < 0 || to < from) {
                throw new IllegalArgumentException(
                        "a range must have 0 <= from <= to, got %d and %d".formatted(from, to));
            }
        }

        private byte[] added() {
            return Base64.getDecoder().decode(base64);
        }
    }

    public PatchProducers {
        Objects.requireNonNull(topic, "topic");
        pieces = List.copyOf(pieces);
        long bytes = lengthOf(pieces);
        if (segment < baseSegment || bytes > ProducerCheckpoint.BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a patch must result in a segment >= %d and at most %d bytes, got %d and %d"
                            .formatted(baseSegment, ProducerCheckpoint.BYTES_MAX, segment, bytes));
        }
    }

    /** Returns the command that turns one checkpoint into another. */
    public static PatchProducers between(
            String topic, long topicId, ProducerCheckpoint base, ProducerCheckpoint next) {
        byte[] old = base.bytes();
        return new PatchProducers(
                topic,
                topicId,
                next.segment(),
                base.segment(),
                checksumOf(old),
                piecesOf(next.bytes(), old));
    }

    @Override
    public Optional<String> about() {
        return Optional.of(topic);
    }

    @Override
    public int featureLevel() {
        return FeatureLevel.SAFEGUARDS;
    }

    @Override
    public String toString() {
        return "PatchProducers[topic=%s, segments %d to %d]".formatted(topic, baseSegment, segment);
    }

    /** Returns the new checkpoint, or empty if the command was not made from this one. */
    Optional<ProducerCheckpoint> applyTo(ProducerCheckpoint stored) {
        byte[] old = stored.bytes();
        if (stored.segment() != baseSegment
                || checksumOf(old) != baseChecksum
                || pieces.stream().anyMatch(piece -> piece.to > old.length)) {
            return Optional.empty();
        }
        var next = new byte[(int) lengthOf(pieces)];
        int at = 0;
        for (Piece piece : pieces) {
            byte[] added = piece.added();
            System.arraycopy(added, 0, next, at, added.length);
            System.arraycopy(old, piece.from, next, at + added.length, piece.to - piece.from);
            at += added.length + piece.to - piece.from;
        }
        return Optional.of(ProducerCheckpoint.of(segment, next));
    }

    private static long lengthOf(List<Piece> pieces) {
        return pieces.stream()
                .mapToLong(one -> (long) one.added().length + one.to - one.from)
                .sum();
    }

    /** Looks for a block of the old bytes at each position, and extends each match to its end. */
    private static List<Piece> piecesOf(byte[] next, byte[] old) {
        Map<String, Integer> blocks = new HashMap<>();
        for (int from = 0; from + BLOCK_BYTES <= old.length; from += BLOCK_BYTES) {
            blocks.putIfAbsent(base64Of(old, from, from + BLOCK_BYTES), from);
        }
        var pieces = new ArrayList<Piece>();
        int done = 0;
        for (int at = 0; at + BLOCK_BYTES <= next.length; at = Math.max(at + 1, done)) {
            Integer from = blocks.get(base64Of(next, at, at + BLOCK_BYTES));
            if (from != null) {
                int mismatch = Arrays.mismatch(next, at, next.length, old, from, old.length);
                int length = mismatch < 0 ? next.length - at : mismatch;
                pieces.add(new Piece(base64Of(next, done, at), from, from + length));
                done = at + length;
            }
        }
        if (done < next.length) {
            pieces.add(new Piece(base64Of(next, done, next.length), 0, 0));
        }
        return pieces;
    }

    private static String base64Of(byte[] bytes, int from, int to) {
        return Base64.getEncoder().encodeToString(Arrays.copyOfRange(bytes, from, to));
    }

    private static long checksumOf(byte[] bytes) {
        var checksum = new CRC32C();
        checksum.update(bytes);
        return checksum.getValue();
    }
}
