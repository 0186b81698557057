package io.walrus.cli.fastpath;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Partitioner;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.RecordFormat;
import io.walrus.protocol.TopicName;
import io.walrus.protocol.Verb;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A command that is one request and is written in the plainest way: {@code put TOPIC [--record-key
 * KEY] DATA}, {@code get TOPIC}, {@code register TOPIC}, {@code state TOPIC} or {@code metrics},
 * with one {@code --addr HOST:PORT} in front or behind, or none.
 *
 * @param verb one of those five, or APPENDR for an entry with a key
 * @param topic a legal name, empty for METRICS
 * @param data the entry of a PUT, else empty
 * @param key the key of an APPENDR, else empty
 */
public record FastPathRequest(
        String host, int port, Verb verb, String topic, byte[] data, byte[] key) {

    private static final String HOST = "127.0.0.1";
    private static final int PORT = 8080;
    private static final int PORT_DIGITS_MAX = 5;
    private static final int PORT_MAX = 65_535;
    private static final int LENGTH_BYTES = 4;
    private static final byte[] NO_DATA = {};

    /** The longest key whose length is a single byte in {@link RecordFormat}. */
    private static final int KEY_BYTES_MAX = 127;

    /** What the arguments ask for; null: written in some other way, or wrongly. */
    public static FastPathRequest of(String[] arguments, Charset argumentCharset) {
        return of(arguments, argumentCharset, "");
    }

    /**
     * Like {@link #of(String[], Charset)}, with the value of {@code WALRUS_ADDR}, which may be
     * empty.
     */
    public static FastPathRequest of(
            String[] arguments, Charset argumentCharset, String defaultAddress) {
        List<String> words = Arrays.asList(arguments);
        String address = defaultAddress.isEmpty() ? HOST + ":" + PORT : defaultAddress;
        int size = words.size();
        if (size > 2 && words.get(0).equals("--addr")) {
            address = words.get(1);
            words = words.subList(2, size);
        } else if (size > 2 && words.get(size - 2).equals("--addr")) {
            address = words.get(size - 1);
            words = words.subList(0, size - 2);
        }
        if (!StandardCharsets.UTF_8.equals(argumentCharset) && !isAscii(words)) {
            return null;
        }
        boolean hasKey =
                words.size() == 5
                        && words.get(0).equals("put")
                        && words.get(2).equals("--record-key");
        if (hasKey) {
            words = List.of("put", words.get(1), words.get(4), words.get(3));
        }
        int colon = address.indexOf(':');
        int port = colon <= 0 ? 0 : port(address.substring(colon + 1));
        if (port == 0 || !TopicName.isLegal(address.substring(0, colon)) || hasOption(words)) {
            return null;
        }
        return at(address.substring(0, colon), port, words, hasKey);
    }

    private static FastPathRequest at(String host, int port, List<String> words, boolean hasKey) {
        Verb verb = hasKey ? Verb.APPENDR : verb(words);
        if (verb == null) {
            return null;
        }
        String topic = words.size() > 1 ? words.get(1) : "";
        if (verb != Verb.METRICS && !TopicName.isLegal(topic)) {
            return null;
        }
        byte[] data = words.size() > 2 ? words.get(2).getBytes(StandardCharsets.UTF_8) : NO_DATA;
        byte[] key = hasKey ? words.get(3).getBytes(StandardCharsets.UTF_8) : NO_DATA;
        return key.length > KEY_BYTES_MAX
                ? null
                : new FastPathRequest(host, port, verb, topic, data, key);
    }

    /** The same request for the partition of its key. */
    FastPathRequest routed(int partitions) {
        String name = new Partition(topic, Partitioner.ofKey(key, partitions)).name();
        return new FastPathRequest(host, port, verb, name, data, key);
    }

    FastPathRequest stateOf(String name) {
        return new FastPathRequest(host, port, Verb.STATE, name, NO_DATA, NO_DATA);
    }

    private static Verb verb(List<String> words) {
        return switch (words.isEmpty() ? "" : words.get(0)) {
            case "register" -> ifLong(words, 2, Verb.REGISTER);
            case "put" -> ifLong(words, 3, Verb.PUT);
            case "get" -> ifLong(words, 2, Verb.GET);
            case "state" -> ifLong(words, 2, Verb.STATE);
            case "metrics" -> ifLong(words, 1, Verb.METRICS);
            default -> null;
        };
    }

    private static Verb ifLong(List<String> words, int count, Verb verb) {
        return words.size() == count ? verb : null;
    }

    private static boolean hasOption(List<String> words) {
        for (String word : words) {
            if (word.startsWith("-")) {
                return true;
            }
        }
        return false;
    }

    /** Else the locale may have damaged them. */
    private static boolean isAscii(List<String> words) {
        for (String word : words) {
            if (!StandardCharsets.US_ASCII.newEncoder().canEncode(word)) {
                return false;
            }
        }
        return true;
    }

    private static int port(String digits) {
        int port = 0;
        for (int i = 0; i < digits.length(); i++) {
            char digit = digits.charAt(i);
            if (digit < '0' || '9' < digit || i == PORT_DIGITS_MAX) {
                return 0;
            }
            port = 10 * port + digit - '0';
        }
        return port <= PORT_MAX ? port : 0;
    }

    /** The same as the client knows it, for what needs more than this. */
    Command command() {
        return switch (verb) {
            case REGISTER -> new Command.Register(topic);
            case PUT -> new Command.Put(topic, Buffer.buffer(data));
            case APPENDR ->
                    new RecordCommand.Append(topic, 0, 0, 0, List.of(Buffer.buffer(record())));
            case GET -> new Command.Get(topic);
            case STATE -> new Command.State(topic);
            case METRICS -> new Command.Metrics();
            default -> throw new IllegalStateException("the fast path does not support " + verb);
        };
    }

    /** The request on the wire. */
    public byte[] frame() {
        var body = new ByteArrayOutputStream();
        body.writeBytes(verb.name().getBytes(StandardCharsets.US_ASCII));
        if (!topic.isEmpty()) {
            body.write(' ');
            body.writeBytes(topic.getBytes(StandardCharsets.US_ASCII));
        }
        if (verb == Verb.PUT) {
            body.write(' ');
            body.writeBytes(data);
        } else if (verb == Verb.APPENDR) {

            body.writeBytes(" 0 0 0 1 ".getBytes(StandardCharsets.US_ASCII));
            body.writeBytes(framed(record()));
        }
        return framed(body.toByteArray());
    }

    /** Encodes the record without {@link RecordFormat#encode}, whose buffers are slow to load. */
    private byte[] record() {
        return ByteBuffer.allocate(2 + key.length + data.length)
                .put((byte) RecordFormat.KEY)
                .put((byte) key.length)
                .put(key)
                .put(data)
                .array();
    }

    private static byte[] framed(byte[] bytes) {
        return ByteBuffer.allocate(LENGTH_BYTES + bytes.length)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(bytes.length)
                .put(bytes)
                .array();
    }

    /** The command as it was typed, without its arguments. */
    String commandName() {
        return "walrus " + (verb == Verb.APPENDR ? "put" : verb.name().toLowerCase(Locale.ROOT));
    }

    /** Where it goes, as messages name it. */
    String address() {
        return host + ":" + port;
    }
}
