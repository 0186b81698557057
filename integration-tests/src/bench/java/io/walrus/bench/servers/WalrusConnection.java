package io.walrus.bench.servers;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.function.LongConsumer;

/** Frames behind their length. */
final class WalrusConnection implements LogConnection {
    private static final int READ_BYTES_MAX = 1 << 20;
    private static final int RECEIPT_BYTES = 16;
    private static final int WORKER_WAIT_MILLIS = 100;
    private static final int READER_WAIT_MILLIS = 20_000;

    private final Wire wire;

    /** What is left of the reply that is being taken. */
    private int left;

    WalrusConnection(int port) throws IOException {
        wire = new Wire(port);
    }

    private String ask(String request) throws IOException {
        send(request);
        wire.flush();
        String reply = wire.text(wire.int32());
        if (reply.startsWith("ERR")) {
            throw new IOException("the node said to " + request + ": " + reply);
        }
        return reply;
    }

    private void send(String request) {
        wire.put(framed(request));
    }

    private static byte[] frame(String head, int more) {
        return ByteBuffer.allocate(4)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(head.length() + more)
                .array();
    }

    @Override
    public void create(String log) throws IOException {
        ask("REGISTER " + log);
    }

    @Override
    public void delete(String log) throws IOException {
        ask("DELETE " + log);
    }

    @Override
    public long count(String log) throws IOException {
        JsonObject state = new JsonObject(ask("STATE " + log));
        long count = state.getLong("open_segment_entries", 0L);
        for (var sealed : state.getJsonObject("sealed_segments")) {
            count += ((Number) sealed.getValue()).longValue();
        }
        return count;
    }

    @Override
    public Appender appender(String log, int entryBytes) {
        String head = "PUT " + log + " ";
        byte[] request =
                ByteBuffer.allocate(4 + head.length())
                        .put(frame(head, entryBytes))
                        .put(head.getBytes(StandardCharsets.US_ASCII))
                        .array();
        Entries entries = new Entries(request, entryBytes, "");
        return new Appender(
                wire,
                entries,
                () -> {
                    takeOk();
                    return true;
                });
    }

    private void takeOk() throws IOException {
        int length = wire.int32();
        if (length != 2) {
            throw new IOException("the node said: " + wire.text(length));
        }
        wire.skip(2);
    }

    @Override
    public Reader reader(String log) {
        return new Reader() {
            private long segment = 1;
            private long offset;
            private boolean isAtEnd;

            /** Behind the last entry it waits first; both requests go out together. */
            @Override
            public int read(LongConsumer entries) throws IOException {
                String place = log + " " + segment + " " + offset + " ";
                if (isAtEnd) {
                    send("WAIT " + place + READER_WAIT_MILLIS);
                }
                send("READ " + place + READ_BYTES_MAX);
                wire.flush();
                if (isAtEnd) {
                    beginReply();
                    skipRest();
                }
                if (!beginReply()) {
                    isAtEnd = true;
                    return 0;
                }
                segment = number();
                offset = number();
                int count = (int) number();
                for (int i = 0; i < count; i++) {
                    entries.accept(entry());
                }
                skipRest();
                isAtEnd = count < 2_000;
                return count;
            }
        };
    }

    /** Takes the reply's first word; whether there is something behind it. */
    private boolean beginReply() throws IOException {
        left = wire.int32();
        if (wire.peek() != 'O') {
            String reply = wire.text(left);
            left = 0;
            if (!reply.equals("EMPTY")) {
                throw new IOException("the node said: " + reply);
            }
            return false;
        }
        skip(Math.min(left, 3));
        return left > 0;
    }

    private void skip(int count) throws IOException {
        wire.skip(count);
        left -= count;
    }

    private void skipRest() throws IOException {
        skip(left);
    }

    /** A number and the space behind it. */
    private long number() throws IOException {
        long value = 0;
        while (left > 0) {
            byte digit = wire.next();
            left--;
            if (digit == ' ') {
                break;
            }
            value = 10 * value + digit - '0';
        }
        return value;
    }

    private long entry() throws IOException {
        int length = wire.int32();
        left -= 4 + length;
        return wire.entry(length);
    }

    @Override
    public void createGroup(String log, String group) throws IOException {
        ask("GROUPSET " + log + " " + group + " 1 0 0 " + log + ".dead");
    }

    @Override
    public void deleteGroup(String log, String group) throws IOException {
        ask("GROUPDEL " + log + " " + group);
    }

    @Override
    public Worker worker(String log, String group, String name, int entriesMax) {
        return new Worker() {
            private final byte[] take =
                    framed(
                            "TAKE "
                                    + log
                                    + " "
                                    + group
                                    + " "
                                    + entriesMax
                                    + " "
                                    + READ_BYTES_MAX
                                    + " 30000 "
                                    + WORKER_WAIT_MILLIS);
            private final byte[] receipts = new byte[entriesMax * (4 + RECEIPT_BYTES)];
            private int taken;

            @Override
            public int take(LongConsumer entries) throws IOException {
                wire.put(take).flush();
                taken = beginReply() ? (int) number() : 0;
                for (int i = 0; i < taken; i++) {
                    int length = wire.int32();
                    left -= 4 + length;
                    int at = i * (4 + RECEIPT_BYTES);
                    receipts[at] = RECEIPT_BYTES;
                    wire.copy(receipts, at + 4, RECEIPT_BYTES);
                    entries.accept(wire.entry(length - RECEIPT_BYTES));
                }
                skipRest();
                return taken;
            }

            @Override
            public void acknowledge() throws IOException {
                String head = "ACK " + log + " " + group + " " + taken + " ";
                int bytes = taken * (4 + RECEIPT_BYTES);
                wire.put(frame(head, bytes)).put(head).put(receipts, 0, bytes).flush();
                takeOk();
            }
        };
    }

    private static byte[] framed(String request) {
        return ByteBuffer.allocate(4 + request.length())
                .put(frame(request, 0))
                .put(request.getBytes(StandardCharsets.US_ASCII))
                .array();
    }

    @Override
    public long unfinished(String log, String group) throws IOException {
        JsonObject state = new JsonObject(ask("GROUP " + log + " " + group));
        return state.getLong("waiting") + state.getLong("taken") + state.getLong("dead_letters");
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}
