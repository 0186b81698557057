package io.walrus.cli.transfer;

import java.io.IOException;
import java.io.InputStream;

/**
 * An input that is read in blocks. It reports nothing as available, so a buffer in front of it
 * never reads ahead.
 */
abstract class BlockInput extends InputStream {

    @Override
    public abstract int read(byte[] target, int offset, int length) throws IOException;

    @Override
    public final int read() throws IOException {
        byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xff;
    }
}
