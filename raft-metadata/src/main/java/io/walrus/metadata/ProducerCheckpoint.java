package io.walrus.metadata;

import java.util.Base64;

/**
 * What a partition remembers about its producers, for deduplication across segments. The metadata
 * does not interpret the bytes.
 *
 * @param segment the segment that the checkpoint belongs to
 * @param base64 the bytes, held as text so that checkpoints are immutable and compare by value
 */
public record ProducerCheckpoint(int segment, String base64) {

    /** The maximum size of a checkpoint before it is encoded. */
    public static final int BYTES_MAX = 256 << 10;

    public ProducerCheckpoint {
        int bytes = Base64.getDecoder().decode(base64).length;
        if (segment < 1 || bytes > BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a producer checkpoint must have a segment >= 1 and at most %d bytes, got %d and %d"
                            .formatted(BYTES_MAX, segment, bytes));
        }
    }

    /** Creates a checkpoint from a copy of the bytes. */
    public static ProducerCheckpoint of(int segment, byte[] bytes) {
        return new ProducerCheckpoint(segment, Base64.getEncoder().encodeToString(bytes));
    }

    /** Decodes the bytes into a new array. */
    public byte[] bytes() {
        return Base64.getDecoder().decode(base64);
    }

    @Override
    public String toString() {
        return "ProducerCheckpoint[segment=" + segment + "]";
    }
}
