package io.walrus.protocol.internal;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.Command;
import io.walrus.protocol.PinnedCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.ReplyParser;
import io.walrus.protocol.ReplyWriter;
import io.walrus.protocol.Request;
import io.walrus.protocol.Verb;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * The optional named fields of one request, and those of its reply.
 *
 * <pre>
 * request:  [FOR topicId groupId] WITH name=value,name=? VERB arguments
 * reply:    WITH name=value OK ...
 * </pre>
 *
 * <p>A receiver ignores the names that it does not know, and keeps them when it forwards the
 * request. The value {@code ?} asks for that field in the reply. A reply has only fields that were
 * asked for, so it never reaches a requester that cannot read it.
 *
 * <p>The request's own fields are immutable. {@link Reply} is a released sealed type without room
 * for fields, so those of the reply are stored here, before the reply is delivered. An instance
 * that {@linkplain #askingFor asks for} a field therefore belongs to one request to one node. Any
 * thread may call.
 */
public final class Fields {

    public static final String PREFIX = "WITH";
    public static final String USAGE = "WITH <name>=<value>,... <request>";
    public static final int COUNT_MAX = 16;

    /** The longest list of fields that the other limits allow. */
    public static final int LENGTH_MAX =
            COUNT_MAX * (Field.NAME_LENGTH_MAX + Field.VALUE_LENGTH_MAX + 2);

    public static final Fields NONE = new Fields("");

    private static final String ASKED = "?";

    /** Each field as {@code ,name=value}. A map would take far more memory than the frame did. */
    private final String sent;

    /** The fields of the reply, in the same form. The lock guards its changes. */
    private volatile String answers = "";

    private Fields(String sent) {
        this.sent = sent;
    }

    /** Returns the fields of a request, without allocating anything. */
    public static Fields of(Request request) {
        Request inner = request instanceof PinnedCommand pinned ? pinned.request() : request;
        if (inner instanceof CommandWithFields.OfTopic command) {
            return command.fields();
        }
        return inner instanceof CommandWithFields.OfNode command ? command.fields() : NONE;
    }

    /** Returns a copy in which the field has this value. */
    public <T> Fields with(Field<T> field, T value) {
        return new Fields(put(sent, field.name(), field.write(value)));
    }

    /** Returns a copy that asks the receiver to return the field. */
    public Fields askingFor(Field<?> field) {
        return new Fields(put(sent, field.name(), ASKED));
    }

    /** Returns the command with these fields in place of any that it has. */
    public Command on(Command command) {
        if (command instanceof Command.OnTopic onTopic) {
            return on(onTopic);
        }
        return isEmpty()
                ? command.unpinned()
                : new CommandWithFields.OfNode(this, command.unpinned());
    }

    /** Likewise, for a command about a topic, which keeps its ids. */
    public Command.OnTopic on(Command.OnTopic command) {
        if (isEmpty() && of(command).isEmpty()) {
            return command;
        }
        var plain = (Command.OnTopic) command.unpinned();
        Command.OnTopic request = isEmpty() ? plain : new CommandWithFields.OfTopic(this, plain);
        return command instanceof PinnedCommand pinned
                ? new PinnedCommand(pinned.topicId(), pinned.groupId(), request)
                : request;
    }

    /** Returns another request with the ids and the fields of one that was sent. */
    public static Command.OnTopic replace(Command sent, Command.OnTopic other) {
        Command.OnTopic request = of(sent).on(other);
        return sent instanceof PinnedCommand pinned
                ? new PinnedCommand(pinned.topicId(), pinned.groupId(), request)
                : request;
    }

    public boolean isEmpty() {
        return sent.isEmpty();
    }

    /** Returns the value that the request has for a field. */
    public <T> Optional<T> get(Field<T> field) {
        return valueIn(sent, field);
    }

    /** Like {@link #get}, without allocating anything. */
    public long numberOr(Field<Long> field, long absent) {
        int start = valueStart(sent, field.name());
        int end = start < 0 ? start : endOf(sent, start);
        return start < 0 || sent.startsWith(ASKED, start)
                ? absent
                : Long.parseLong(sent, start, end, 10);
    }

    /** Returns the name of a field that a client may not send, if the request has one. */
    public Optional<String> firstOfNodes() {
        int at = sent.indexOf("," + Field.OF_NODES);
        return at < 0
                ? Optional.empty()
                : Optional.of(sent.substring(at + 1, sent.indexOf('=', at)));
    }

    /** Returns whether the reply should have a field, which may be expensive to compute. */
    public boolean asksFor(Field<?> field) {
        return textIn(sent, field.name()).filter(ASKED::equals).isPresent();
    }

    /** Adds a field to the reply if the request asks for it. Call this before you reply. */
    public <T> void answer(Field<T> field, T value) {
        if (asksFor(field)) {
            synchronized (this) {
                answers = put(answers, field.name(), field.write(value));
            }
        }
    }

    /** Returns the value that the reply has for a field. An older receiver returns none. */
    public <T> Optional<T> answerTo(Field<T> field) {
        return valueIn(answers, field);
    }

    /**
     * Parses the word that follows the prefix of a request, in {@code [start, end)}.
     *
     * @throws IllegalArgumentException if it is malformed or exceeds a limit
     */
    public static Fields parse(Buffer bytes, int start, int end) {
        return new Fields(checked(bytes, start, end));
    }

    /** Returns what precedes the verb on the wire, which is empty if there are no fields. */
    public String prefix() {
        return prefixOf(sent);
    }

    /** Returns the length of {@link #prefix}, without building it. */
    public int prefixLength() {
        return isEmpty() ? 0 : PREFIX.length() + sent.length() + 1;
    }

    /** Appends the frame of the reply to this request. */
    public void writeReply(Buffer out, Reply reply) {
        String fields = answers;
        if (fields.isEmpty()) {
            ReplyWriter.append(out, reply);
            return;
        }
        // The frame is written after a gap for the prefix, so that its payload is copied only once.
        byte[] prefix = prefixOf(fields).getBytes(StandardCharsets.US_ASCII);
        int at = out.length();
        ReplyWriter.append(out.appendBytes(prefix), reply);
        out.setIntLE(at, out.length() - at - Integer.BYTES).setBytes(at + Integer.BYTES, prefix);
    }

    /**
     * Parses the body of the reply to a request like {@link ReplyParser#parse}, and stores its
     * fields in those of the request. They replace those of an earlier attempt.
     *
     * @throws IllegalArgumentException if the fields are malformed
     */
    public static Reply readReply(Command request, Buffer bytes, int start, int end) {
        return of(request).readReply(request.verb(), bytes, start, end);
    }

    Reply readReply(Verb verb, Buffer bytes, int start, int end) {
        int body = isEmpty() ? start : readAnswers(bytes, start, end);
        return ReplyParser.parse(verb, bytes, body, end);
    }

    /** Returns the position that follows the prefix, if there is one. */
    private synchronized int readAnswers(Buffer bytes, int start, int end) {
        answers = "";
        int first = start + PREFIX.length() + 1;
        if (first > end
                || bytes.getByte(start) != PREFIX.charAt(0)
                || !ascii(bytes, start, first).equals(PREFIX + " ")) {
            return start;
        }
        int stop = first;
        while (stop < end && bytes.getByte(stop) != ' ') {
            stop++;
        }
        answers = checked(bytes, first, stop);
        return Math.min(stop + 1, end);
    }

    private static String checked(Buffer bytes, int start, int end) {
        if (end - start > LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "expected fields of at most %s bytes, got %s"
                            .formatted(LENGTH_MAX, end - start));
        }
        String list = ascii(bytes, start, end);
        for (int at = 0; at < list.length(); at++) {
            if (list.charAt(at) <= ' ' || list.charAt(at) > '~') {
                throw new IllegalArgumentException(
                        "fields must consist of visible ASCII characters");
            }
        }
        String all = "," + list;
        checkCount(countIn(all));
        for (int at = 0; at < all.length(); at = endOf(all, at + 1)) {
            String field = all.substring(at + 1, endOf(all, at + 1));
            int equals = field.indexOf('=');
            String name = field.substring(0, Math.max(0, equals));
            if (!Field.isName(name)) {
                throw new IllegalArgumentException(
                        "expected name=value with a name of up to %s lower-case letters, digits, '_' and '.', got '%.40s'"
                                .formatted(Field.NAME_LENGTH_MAX, field));
            }
            if (valueStart(all, name) <= at) {
                throw new IllegalArgumentException("the field " + name + " occurs twice");
            }
            String value = field.substring(equals + 1);
            checkLength(name, value);
            if (!value.equals(ASKED)) {
                KnownFields.named(name).ifPresent(known -> known.read(value));
            }
        }
        return all;
    }

    private static int countIn(String fields) {
        int count = 0;
        for (int at = fields.indexOf(','); at >= 0; at = fields.indexOf(',', at + 1)) {
            count++;
        }
        return count;
    }

    private static void checkCount(long count) {
        if (count > COUNT_MAX) {
            throw new IllegalArgumentException(
                    "expected at most %s fields, got %s".formatted(COUNT_MAX, count));
        }
    }

    private static void checkLength(String name, String value) {
        if (value.isEmpty() || value.length() > Field.VALUE_LENGTH_MAX) {
            throw new IllegalArgumentException(
                    "the field %s must have a value of 1 to %s characters, got %s"
                            .formatted(name, Field.VALUE_LENGTH_MAX, value.length()));
        }
    }

    private static String put(String fields, String name, String value) {
        checkLength(name, value);
        int start = valueStart(fields, name);
        String others =
                start < 0
                        ? fields
                        : fields.substring(0, start - name.length() - 2)
                                + fields.substring(endOf(fields, start));
        checkCount(countIn(others) + 1);
        return others + "," + name + "=" + value;
    }

    private static <T> Optional<T> valueIn(String fields, Field<T> field) {
        return textIn(fields, field.name()).filter(text -> !text.equals(ASKED)).map(field::read);
    }

    private static Optional<String> textIn(String fields, String name) {
        int start = valueStart(fields, name);
        return start < 0
                ? Optional.empty()
                : Optional.of(fields.substring(start, endOf(fields, start)));
    }

    /** Returns the position of the first value with this name, or -1. */
    private static int valueStart(String fields, String name) {
        for (int at = fields.indexOf(','); at >= 0; at = fields.indexOf(',', at + 1)) {
            int equals = at + 1 + name.length();
            if (fields.startsWith(name, at + 1) && fields.startsWith("=", equals)) {
                return equals + 1;
            }
        }
        return -1;
    }

    private static int endOf(String fields, int from) {
        int end = fields.indexOf(',', from);
        return end < 0 ? fields.length() : end;
    }

    private static String prefixOf(String fields) {
        return fields.isEmpty() ? "" : PREFIX + " " + fields.substring(1) + " ";
    }

    private static String ascii(Buffer bytes, int start, int end) {
        return new String(bytes.getBytes(start, end), StandardCharsets.ISO_8859_1);
    }

    /** Compares the fields of the requests. */
    @Override
    public boolean equals(Object other) {
        return other instanceof Fields fields && sent.equals(fields.sent);
    }

    @Override
    public int hashCode() {
        return sent.hashCode();
    }

    @Override
    public String toString() {
        return prefix().strip();
    }
}
