package io.walrus.bench.servers;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A blocking socket with a buffer for each way, and what the three protocols have in common. One
 * thread.
 */
final class Wire implements Closeable {
    private final Socket socket;
    private final InputStream in;
    private final OutputStream out;

    /** What has come and was not taken yet is in {@code [at, end)}. */
    private final byte[] input = new byte[256 << 10];

    private final ByteBuffer numbers = ByteBuffer.wrap(input);
    private int at;
    private int end;

    private byte[] output = new byte[256 << 10];
    private int length;

    Wire(int port) throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setTcpNoDelay(true);
        in = socket.getInputStream();
        out = socket.getOutputStream();
    }

    Wire put(byte[] bytes) {
        return put(bytes, 0, bytes.length);
    }

    Wire put(byte[] bytes, int from, int count) {
        if (output.length - length < count) {
            output = Arrays.copyOf(output, Math.max(2 * output.length, length + count));
        }
        System.arraycopy(bytes, from, output, length, count);
        length += count;
        return this;
    }

    Wire put(String text) {
        return put(text.getBytes(StandardCharsets.UTF_8));
    }

    void flush() throws IOException {
        if (length > 0) {
            out.write(output, 0, length);
            length = 0;
        }
    }

    /** Whether something can be taken without a call to the system. */
    boolean isBuffered() {
        return at < end;
    }

    /** Whether something has come. */
    boolean hasInput() throws IOException {
        return at < end || in.available() > 0;
    }

    /** Waits until so many bytes are in the buffer. */
    void await(int count) throws IOException {
        while (end - at < count) {
            fill();
        }
    }

    private void fill() throws IOException {
        if (at == end) {
            at = 0;
            end = 0;
        } else if (end == input.length) {
            System.arraycopy(input, at, input, 0, end - at);
            end -= at;
            at = 0;
        }
        if (end == input.length) {
            throw new IOException("a reply does not fit into " + input.length + " bytes");
        }
        int read = in.read(input, end, input.length - end);
        if (read < 0) {
            throw new EOFException("the server closed the connection");
        }
        end += read;
    }

    /** The next byte, which stays. */
    byte peek() throws IOException {
        await(1);
        return input[at];
    }

    byte next() throws IOException {
        await(1);
        return input[at++];
    }

    /** Waits for a whole line, which stays, and returns how long it is without its CR LF. */
    int line() throws IOException {
        int seen = 0;
        while (true) {
            for (int i = at + seen; i < end; i++) {
                if (input[i] == '\n') {
                    return i - at - 1;
                }
            }
            seen = end - at;
            fill();
        }
    }

    /** A byte of what is in the buffer. */
    byte get(int index) {
        return input[at + index];
    }

    /** An integer of four bytes, the lowest first. */
    int int32() throws IOException {
        await(4);
        int value = Integer.reverseBytes(numbers.getInt(at));
        at += 4;
        return value;
    }

    /** Takes an entry and returns the number with which it begins. */
    long entry(int bytes) throws IOException {
        await(bytes);
        long number = numbers.getLong(at);
        at += bytes;
        return number;
    }

    /** Takes bytes that are in the buffer. */
    void copy(byte[] to, int from, int count) throws IOException {
        await(count);
        System.arraycopy(input, at, to, from, count);
        at += count;
    }

    void skip(int count) throws IOException {
        int left = count;
        while (left > end - at) {
            left -= end - at;
            at = end;
            fill();
        }
        at += left;
    }

    String text(int count) throws IOException {
        byte[] bytes = new byte[count];
        int done = 0;
        while (done < count) {
            await(1);
            int part = Math.min(count - done, end - at);
            copy(bytes, done, part);
            done += part;
        }
        return new String(bytes, StandardCharsets.UTF_8);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
