package io.walrus.wal.format;

import java.util.stream.IntStream;

/**
 * The difference between a stored CRC32C and the computed one. A CRC is linear, so this depends
 * only on which bits have changed, and running the CRC backward finds the byte that explains it.
 */
public final class Syndrome {

    private static final int POLYNOMIAL = 0x82f6_3b78;

    /** The effect of one step back on the highest byte of the register. */
    private static final int[] STEP_BACK =
            IntStream.range(0, 256).map(high -> stepBack(high << 24)).toArray();

    /** A change that would explain a syndrome. */
    public interface Candidate {

        /**
         * Whether the caller believes this change.
         *
         * @param at the index of the byte, from the start of the header
         * @param bits the bits of it that have changed
         */
        boolean isPlausible(int at, int bits);
    }

    private Syndrome() {}

    /**
     * Whether a plausible change to one byte explains a syndrome, which must not be zero. For other
     * causes, each plausible change matches with a probability of 2<sup>-32</sup>.
     *
     * @param length the bytes that the checksum covers, and its own four at {@code crcAt}
     */
    public static boolean isOfOneByte(int syndrome, int length, int crcAt, Candidate candidate) {
        int lowest = Integer.numberOfTrailingZeros(syndrome) / Byte.SIZE;
        int inCrc = syndrome >>> (lowest * Byte.SIZE);
        if (isOneByte(inCrc) && candidate.isPlausible(crcAt + lowest, inCrc)) {
            return true;
        }
        int register = syndrome;
        for (int at = length - 1; at >= 0; at--) {
            if (at < crcAt || at >= crcAt + Integer.BYTES) {
                register = (register << Byte.SIZE) ^ STEP_BACK[register >>> 24];
                if (isOneByte(register) && candidate.isPlausible(at, register)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean isOneByte(int bits) {
        return (bits & ~0xff) == 0;
    }

    private static int stepBack(int register) {
        int before = register;
        for (int bit = 0; bit < Byte.SIZE; bit++) {
            before = before < 0 ? ((before ^ POLYNOMIAL) << 1) | 1 : before << 1;
        }
        return before;
    }
}
