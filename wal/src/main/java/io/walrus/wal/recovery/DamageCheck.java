package io.walrus.wal.recovery;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.file.FileView;
import io.walrus.wal.format.ExpectedHeader;
import io.walrus.wal.format.LittleEndian;
import io.walrus.wal.format.Syndrome;
import io.walrus.wal.format.Zeros;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.zip.CRC32C;

/**
 * Decides whether a frame or journal record that is not intact is damaged, or only torn.
 *
 * <p>An interrupted write leaves sectors as they were. In a file of zeros, a frame is therefore
 * damaged if each of its sectors has been written. That cannot be seen if the payload itself has
 * zeros, or if the file was used before. The frame is then damaged if one flipped bit explains its
 * checksum.
 *
 * <p>A torn frame of <i>n</i> bits passes for one with a flipped bit with a probability of at most
 * <i>n</i> / 2<sup>32</sup>, which errs on the safe side. For the same reason the bit is never
 * corrected. Whole bytes would make that error 32 times as likely, so they are tried only where a
 * torn write is rare in itself.
 */
final class DamageCheck {

    /** What a file holds where nothing has been written yet. */
    enum Background {
        ZEROS,
        /** The records of an earlier use, which are replaced sector by sector. */
        OLD_SECTORS,
        /** The frames of an earlier use, in a mapping of which no write was lost. */
        OLD_MEMORY
    }

    private static final int SECTOR = Disk.SECTOR_BYTES;
    private static final int PIECE_BYTES = 64 << 10;

    private final FileView window;
    private final int fileBytes;
    private final int fullBytes;
    private final Background background;

    /**
     * @param fullBytes the size of the file before any power cut
     */
    DamageCheck(FileView window, int fileBytes, int fullBytes, Background background) {
        this.window = window;
        this.fileBytes = fileBytes;
        this.fullBytes = Math.max(fullBytes, fileBytes);
        this.background = background;
    }

    /** Whether no interrupted write explains the bytes at a position. This moves the window. */
    boolean isDamaged(int position, ExpectedHeader expected) throws IOException {
        if (!window.load(position, expected.bytes())) {
            return false;
        }
        ByteBuffer header = LittleEndian.allocate(expected.bytes());
        header.put(0, window.bytes, position - window.base, expected.bytes());
        if (background == Background.ZEROS && expected.hasForeignByte(header)) {
            return true;
        }
        int wrongBits = expected.wrongBitsIn(header);
        expected.correct(header);
        var write = new Write(position, expected, header);
        return wrongBits == 0 ? write.isDamaged() : wrongBits == 1 && write.isIntact();
    }

    /** One frame or record, with a header whose known fields are as expected. */
    private final class Write {
        private final int position;
        private final ExpectedHeader expected;
        private final ByteBuffer header;
        private final int length;

        /** The sectors that hold only zeros from this write on, counted from its first. */
        private final BitSet blank = new BitSet();

        Write(int position, ExpectedHeader expected, ByteBuffer header) {
            this.position = position;
            this.expected = expected;
            this.header = header;
            this.length =
                    expected.hasBody() ? header.getInt(ExpectedHeader.LENGTH_AT) : expected.bytes();
        }

        boolean isIntact() throws IOException {
            return endsWithin(fileBytes) && syndrome() == 0;
        }

        boolean isDamaged() throws IOException {
            if (!endsWithin(fullBytes) || hasFlippedLength()) {
                return true;
            }
            int syndrome = endsWithin(fileBytes) ? syndrome() : 0;
            if (syndrome == 0) {
                return false;
            }
            return switch (background) {
                case ZEROS -> isDamagedAmongZeros(syndrome);
                case OLD_SECTORS -> sectorOf(length - 1) == 0 || isExplained(syndrome, false);
                case OLD_MEMORY -> isExplained(syndrome, true);
            };
        }

        private boolean hasFlippedLength() throws IOException {
            if (!expected.hasBody() || expected.isKnown(ExpectedHeader.LENGTH_AT)) {
                return false;
            }
            for (int bit = 0; bit < Integer.SIZE; bit++) {
                ByteBuffer other = LittleEndian.allocate(expected.bytes());
                other.put(0, header, 0, expected.bytes());
                other.putInt(ExpectedHeader.LENGTH_AT, length ^ (1 << bit));
                if (new Write(position, expected, other).isIntact()) {
                    return true;
                }
            }
            return false;
        }

        private boolean isDamagedAmongZeros(int syndrome) throws IOException {
            if (header.getInt(expected.crcAt()) == 0) {
                // A writer stores the checksum last.
                return Integer.bitCount(syndrome) == 1;
            }
            return !findUnwrittenParts() || isExplained(syndrome, blank.isEmpty());
        }

        /**
         * Returns whether any part may be unwritten. That includes the end of a sector, because the
         * system may store a page while a frame is being copied into it.
         */
        private boolean findUnwrittenParts() throws IOException {
            boolean isAnyUnwritten = false;
            int end = position + length;
            for (int from = position; from < end; ) {
                int to = (int) Math.min(fileBytes, (from / SECTOR + 1L) * SECTOR);
                if (isZero(from, to)) {
                    blank.set(sectorOf(from - position));
                }
                int last = Math.min(to, end);
                isAnyUnwritten |= isZero(Math.max(from, last - (last == end ? 1 : 4)), last);
                from = to;
            }
            return isAnyUnwritten;
        }

        private boolean isExplained(int syndrome, boolean triesBytes) {
            return Syndrome.isOfOneByte(
                    syndrome,
                    length,
                    expected.crcAt(),
                    (at, bits) ->
                            !expected.isKnown(at)
                                    && !blank.get(sectorOf(at))
                                    && (Integer.bitCount(bits) == 1
                                            || (triesBytes && at < length - 1)));
        }

        private boolean endsWithin(int limit) {
            return expected.bytes() <= length && length <= limit - position;
        }

        private int syndrome() throws IOException {
            var crc = new CRC32C();
            crc.update(header.slice(0, expected.crcAt()));
            for (int done = expected.bytes(); done < length; ) {
                int piece = Math.min(PIECE_BYTES, length - done);
                if (!window.load(position + done, piece)) {
                    // Another process has trimmed the file.
                    break;
                }
                crc.update(window.bytes.slice(position + done - window.base, piece));
                done += piece;
            }
            return (int) crc.getValue() ^ header.getInt(expected.crcAt());
        }

        private int sectorOf(int at) {
            return (position + at) / SECTOR - position / SECTOR;
        }
    }

    private boolean isZero(int from, int to) throws IOException {
        return !window.load(from, to - from)
                || Zeros.from(window.view, from - window.base, to - from) == to - from;
    }
}
