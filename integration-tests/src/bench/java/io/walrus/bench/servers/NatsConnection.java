package io.walrus.bench.servers;

import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.function.LongConsumer;

/** Lines of text; the payload of a message follows its line. */
final class NatsConnection implements LogConnection {
    private static final int FETCHED_MAX = 5_000;
    private static final int WORKER_WAIT_MILLIS = 100;
    private static final int READER_WAIT_MILLIS = 20_000;
    private static final byte[] CRLF = {'\r', '\n'};

    /**
     * Where answers, acknowledgements of appends, and entries go; the number of each subscription
     * is its place here.
     */
    private static final String[] INBOXES = {"", ".api", ".ack", ".entries"};

    private static final int API = 1;
    private static final int ACK = 2;
    private static final int ENTRIES = 3;

    private final Wire wire;
    private final String inbox = "i" + UUID.randomUUID().toString().substring(0, 8);

    // The message whose line was taken last.
    private int subscription;
    private int headerBytes;
    private int bytes;
    private final byte[] replyTo = new byte[256];
    private final int[] starts = new int[7];
    private int replyToBytes;

    NatsConnection(int port) throws IOException {
        wire = new Wire(port);
        wire.put(
                "CONNECT {\"verbose\":false,\"pedantic\":false,\"headers\":true,\"no_responders\":true,\"lang\":\"bench\",\"version\":\"1\",\"protocol\":1}\r\n");
        for (int i = 1; i < INBOXES.length; i++) {
            wire.put("SUB " + inbox + INBOXES[i] + " " + i + "\r\n");
        }
        wire.flush();
    }

    /** Takes a line; whether it announces a message, which is to be taken next. */
    private boolean message() throws IOException {
        subscription = 0;
        int length = wire.line();
        byte first = wire.get(0);
        if (first == 'M' || first == 'H') {
            readHead(length);
            return true;
        }
        if (first == '-') {
            throw new IOException("NATS said: " + wire.text(length));
        }
        boolean isPing = first == 'P' && wire.get(1) == 'I';
        wire.skip(length + 2);
        if (isPing) {
            wire.put("PONG\r\n").flush();
        }
        return false;
    }

    /**
     * {@code MSG subject subscription [reply-to] bytes}, or with the bytes of the headers before
     * all bytes as {@code HMSG}.
     */
    private void readHead(int length) throws IOException {
        int words = 0;
        for (int i = 0; i < length; i++) {
            if (i == 0 || wire.get(i - 1) == ' ') {
                starts[words++] = i;
            }
        }
        starts[words] = length + 1;
        boolean hasHeaders = wire.get(0) == 'H';
        subscription = wire.get(starts[2]) - '0';
        bytes = number(starts[words - 1], length);
        headerBytes = hasHeaders ? number(starts[words - 2], starts[words - 1] - 1) : 0;
        replyToBytes = 0;
        if (words == (hasHeaders ? 6 : 5)) {
            replyToBytes = starts[4] - 1 - starts[3];
            for (int i = 0; i < replyToBytes; i++) {
                replyTo[i] = wire.get(starts[3] + i);
            }
        }
        wire.skip(length + 2);
    }

    private int number(int from, int to) {
        int value = 0;
        for (int i = from; i < to; i++) {
            value = 10 * value + wire.get(i) - '0';
        }
        return value;
    }

    /** Nothing, behind a line that announced no message. */
    private void skipBody() throws IOException {
        wire.skip(subscription == 0 ? 0 : bytes + 2);
    }

    private String body() throws IOException {
        String body = wire.text(bytes);
        wire.skip(2);
        return body;
    }

    private JsonObject ask(String subject, JsonObject request) throws IOException {
        byte[] body = request.encode().getBytes(StandardCharsets.UTF_8);
        wire.put("PUB $JS.API." + subject + " " + inbox + INBOXES[API] + " " + body.length + "\r\n")
                .put(body)
                .put(CRLF)
                .flush();
        while (!message() || subscription != API) {
            skipBody();
        }
        String reply = body();
        if (headerBytes > 0 || reply.contains("\"error\"")) {
            throw new IOException("NATS said to " + subject + ": " + reply.trim());
        }
        return new JsonObject(reply);
    }

    @Override
    public void create(String log) throws IOException {
        ask(
                "STREAM.CREATE." + log,
                new JsonObject(
                        "{\"name\":\""
                                + log
                                + "\",\"subjects\":[\""
                                + log
                                + "\"],\"storage\":\"file\",\"retention\":\"limits\",\"num_replicas\":1}"));
    }

    @Override
    public void delete(String log) throws IOException {
        ask("STREAM.DELETE." + log, new JsonObject());
    }

    @Override
    public long count(String log) throws IOException {
        return ask("STREAM.INFO." + log, new JsonObject())
                .getJsonObject("state")
                .getLong("messages");
    }

    @Override
    public Appender appender(String log, int entryBytes) {
        Entries entries =
                new Entries(
                        "PUB " + log + " " + inbox + INBOXES[ACK] + " " + entryBytes + "\r\n",
                        entryBytes,
                        "\r\n");
        return new Appender(wire, entries, this::takeAck);
    }

    /** The body is {@code {"stream":…} or {"error":…}. */
    private boolean takeAck() throws IOException {
        boolean isAck = message() && subscription == ACK;
        if (isAck) {
            wire.await(bytes + 2);
            if (headerBytes > 0 || wire.get(2) != 's') {
                throw new IOException("NATS said: " + body());
            }
        }
        skipBody();
        return isAck;
    }

    /**
     * Pulls entries of a consumer; asks for more when half of those that it asked for have come.
     */
    private final class Pull {
        private final byte[] request;
        private final int batch;
        private final int refill;
        private int expected;

        /**
         * @param isAhead asks before all have come, which a worker must not, since others could
         *     have them
         */
        Pull(String log, String consumer, int batch, int waitMillis, boolean isAhead) {
            String body = "{\"batch\":" + batch + ",\"expires\":" + waitMillis + "000000}";
            this.request =
                    ("PUB $JS.API.CONSUMER.MSG.NEXT."
                                    + log
                                    + "."
                                    + consumer
                                    + " "
                                    + inbox
                                    + INBOXES[ENTRIES]
                                    + " "
                                    + body.length()
                                    + "\r\n"
                                    + body
                                    + "\r\n")
                            .getBytes(StandardCharsets.US_ASCII);
            this.batch = batch;
            this.refill = isAhead ? batch / 2 : 0;
        }

        private void ask() throws IOException {
            if (expected <= refill) {
                wire.put(request).flush();
                expected += batch;
            }
        }

        /**
         * Takes the message whose line was read; whether it was an entry and not the end of a
         * request.
         */
        private boolean takeEntry(LongConsumer entries) throws IOException {
            if (headerBytes > 0) {
                expected -= pending(body());
                return false;
            }
            entries.accept(wire.entry(bytes));
            wire.skip(2);
            expected--;
            return true;
        }

        /** A request that has ended says how many entries it did not get. */
        private int pending(String status) {
            String name = "Nats-Pending-Messages: ";
            int at = status.indexOf(name);
            return at < 0
                    ? expected
                    : Integer.parseInt(
                            status.substring(at + name.length(), status.indexOf('\r', at)));
        }
    }

    private void createConsumer(String log, String name, JsonObject config) throws IOException {
        config.put("name", name).put("deliver_policy", "all").put("max_waiting", 512);
        ask(
                "CONSUMER.CREATE." + log + "." + name,
                new JsonObject().put("stream_name", log).put("config", config));
    }

    @Override
    public Reader reader(String log) throws IOException {
        createConsumer(
                log,
                inbox,
                new JsonObject()
                        .put("ack_policy", "none")
                        .put("mem_storage", true)
                        .put("inactive_threshold", 60_000_000_000L));
        Pull pull = new Pull(log, inbox, FETCHED_MAX, READER_WAIT_MILLIS, true);
        return entries -> {
            pull.ask();
            int count = 0;
            do {
                count += message() && pull.takeEntry(entries) ? 1 : 0;
            } while (count == 0 || wire.isBuffered() && pull.expected > pull.refill);
            return count;
        };
    }

    @Override
    public void createGroup(String log, String group) throws IOException {
        createConsumer(
                log,
                group,
                new JsonObject()
                        .put("durable_name", group)
                        .put("ack_policy", "explicit")
                        .put("max_ack_pending", -1));
    }

    @Override
    public void deleteGroup(String log, String group) throws IOException {
        ask("CONSUMER.DELETE." + log + "." + group, new JsonObject());
    }

    @Override
    public Worker worker(String log, String group, String name, int entriesMax) {
        return new GroupWorker(new Pull(log, group, entriesMax, WORKER_WAIT_MILLIS, false));
    }

    /**
     * Entries and confirmations come as they like; an entry that comes while others are
     * acknowledged is of the next take.
     */
    private final class GroupWorker implements Worker {
        private final Pull pull;
        private final byte[] start = "PUB ".getBytes(StandardCharsets.US_ASCII);
        private final byte[] end =
                (" " + inbox + INBOXES[ACK] + " 4\r\n+ACK\r\n").getBytes(StandardCharsets.US_ASCII);
        private LongConsumer entries;
        private long came;
        private long taken;
        private long confirmed;

        GroupWorker(Pull pull) {
            this.pull = pull;
        }

        @Override
        public int take(LongConsumer handler) throws IOException {
            entries = handler;
            pull.ask();
            while (came == taken && pull.expected > 0 || wire.isBuffered()) {
                step();
            }
            int count = (int) (came - taken);
            taken = came;
            return count;
        }

        @Override
        public void acknowledge() throws IOException {
            wire.flush();
            while (confirmed < taken) {
                step();
            }
        }

        /** An entry's acknowledgement goes out with the next flush. */
        private void step() throws IOException {
            if (!message()) {
                return;
            }
            if (subscription == ACK) {
                confirmed++;
                skipBody();
            } else if (pull.takeEntry(entries)) {
                wire.put(start).put(replyTo, 0, replyToBytes).put(end);
                came++;
            }
        }
    }

    @Override
    public long unfinished(String log, String group) throws IOException {
        JsonObject info = ask("CONSUMER.INFO." + log + "." + group, new JsonObject());
        return info.getLong("num_pending") + info.getLong("num_ack_pending");
    }

    @Override
    public void close() throws IOException {
        wire.close();
    }
}
