package io.walrus.bench.servers;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.LongConsumer;

/** Commands are arrays of strings, replies name their type and length. */
final class RedisConnection implements LogConnection {
    private static final int READ_MAX = 2_000;
    private static final int WORKER_WAIT_MILLIS = 100;
    private static final int READER_WAIT_MILLIS = 20_000;
    private static final int ID_BYTES_MAX = 64;

    private final Wire wire;

    RedisConnection(int port) throws IOException {
        wire = new Wire(port);
    }

    private static byte[] command(String... words) {
        StringBuilder text = new StringBuilder("*").append(words.length).append("\r\n");
        for (String word : words) {
            text.append('$').append(word.length()).append("\r\n").append(word).append("\r\n");
        }
        return text.toString().getBytes(StandardCharsets.US_ASCII);
    }

    /** For commands that are answered by one line; returns its number, if it is one. */
    long ask(String... words) throws IOException {
        wire.put(command(words)).flush();
        return wire.peek() == '+' ? skipLine() : header();
    }

    private long skipLine() throws IOException {
        wire.skip(wire.line() + 2);
        return 0;
    }

    /**
     * Takes a line such as {@code *3}, {@code $100} or {@code :1}, and returns its number; -1
     * stands for nothing.
     */
    private int header() throws IOException {
        int length = wire.line();
        if (wire.get(0) == '-') {
            throw new IOException("Redis said: " + wire.text(length));
        }
        boolean isNegative = wire.get(1) == '-';
        int value = 0;
        for (int i = isNegative ? 2 : 1; i < length; i++) {
            value = 10 * value + wire.get(i) - '0';
        }
        wire.skip(length + 2);
        return isNegative ? -value : value;
    }

    @Override
    public void create(String log) {
        // the first entry creates it
    }

    @Override
    public void delete(String log) throws IOException {
        ask("DEL", log);
    }

    @Override
    public long count(String log) throws IOException {
        return ask("XLEN", log);
    }

    @Override
    public Appender appender(String log, int entryBytes) {
        String start =
                new String(command("XADD", log, "*", "e"), StandardCharsets.US_ASCII)
                        .replace("*4", "*5");
        Entries entries = new Entries(start + "$" + entryBytes + "\r\n", entryBytes, "\r\n");
        return new Appender(
                wire,
                entries,
                () -> {
                    wire.skip(header() + 2);
                    return true;
                });
    }

    /** The identifiers of the entries that came last, as {@code $15 1766255000000-0}. */
    private final class Ids {
        private final byte[] bytes = new byte[READ_MAX * ID_BYTES_MAX];
        private int length;
        private int lastAt;

        private void clear() {
            length = 0;
        }

        private void take() throws IOException {
            lastAt = length;
            int head = wire.line() + 2;
            int count = 0;
            for (int i = 1; i < head - 2; i++) {
                count = 10 * count + wire.get(i) - '0';
            }
            wire.copy(bytes, length, head + count + 2);
            length += head + count + 2;
        }
    }

    /** The reply to XREAD and XREADGROUP about one stream. */
    private int entries(Ids ids, LongConsumer entries) throws IOException {
        if (header() < 0) {
            return 0;
        }
        header();
        wire.skip(header() + 2);
        int count = header();
        ids.clear();
        for (int i = 0; i < count; i++) {
            header();
            ids.take();
            header();
            wire.skip(header() + 2);
            entries.accept(wire.entry(header()));
            wire.skip(2);
        }
        return count;
    }

    @Override
    public Reader reader(String log) {
        byte[] head =
                cut(
                        command(
                                "XREAD",
                                "COUNT",
                                "" + READ_MAX,
                                "BLOCK",
                                "" + READER_WAIT_MILLIS,
                                "STREAMS",
                                log,
                                "0"),
                        "$1\r\n0\r\n");
        byte[] begin = "$1\r\n0\r\n".getBytes(StandardCharsets.US_ASCII);
        Ids ids = new Ids();
        return entries -> {
            wire.put(head);
            if (ids.length == 0) {
                wire.put(begin);
            } else {
                wire.put(ids.bytes, ids.lastAt, ids.length - ids.lastAt);
            }
            wire.flush();
            return entries(ids, entries);
        };
    }

    private static byte[] cut(byte[] command, String tail) {
        return Arrays.copyOf(command, command.length - tail.length());
    }

    @Override
    public void createGroup(String log, String group) throws IOException {
        ask("XGROUP", "CREATE", log, group, "0");
    }

    @Override
    public void deleteGroup(String log, String group) throws IOException {
        ask("XGROUP", "DESTROY", log, group);
    }

    @Override
    public Worker worker(String log, String group, String name, int entriesMax) {
        byte[] take =
                command(
                        "XREADGROUP",
                        "GROUP",
                        group,
                        name,
                        "COUNT",
                        "" + entriesMax,
                        "BLOCK",
                        "" + WORKER_WAIT_MILLIS,
                        "STREAMS",
                        log,
                        ">");
        byte[] acknowledge = command("XACK", log, group);
        int headBytes = "*3\r\n".length();
        Ids ids = new Ids();
        return new Worker() {
            private int taken;

            @Override
            public int take(LongConsumer entries) throws IOException {
                wire.put(take).flush();
                taken = entries(ids, entries);
                return taken;
            }

            @Override
            public void acknowledge() throws IOException {
                wire.put("*" + (3 + taken) + "\r\n")
                        .put(acknowledge, headBytes, acknowledge.length - headBytes)
                        .put(ids.bytes, 0, ids.length)
                        .flush();
                int done = header();
                if (done != taken) {
                    throw new IOException(
                            "Redis acknowledged " + done + " of " + taken + " entries");
                }
            }
        };
    }

    /** What nobody has taken shows in the count of what the workers got. */
    @Override
    public long unfinished(String log, String group) throws IOException {
        wire.put(command("XPENDING", log, group)).flush();
        header();
        int pending = header();
        for (int i = 0; i < 3 && pending == 0; i++) {
            header();
        }
        return pending;
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}
