package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import io.walrus.protocol.internal.Fields;
import java.util.Locale;

/**
 * Parses the body of a frame as a {@link Command}. For invalid input it never throws, but returns a
 * refusal that says what was expected and what was found.
 *
 * <p>A parser caches the names that it has seen, so it must be used by one connection and one
 * thread.
 */
public final class CommandParser {

    private final TopicCache names = new TopicCache();

    private final RepeatedPut repeated = new RepeatedPut();

    /** Creates a parser. */
    public CommandParser() {}

    /**
     * Parses the bytes in {@code [start, end)}, which must not be empty. Payloads in the result are
     * slices of {@code bytes}.
     */
    public Request parse(Buffer bytes, int start, int end) {
        Command.Put again = repeated.parse(bytes, start, end);
        if (again != null) {
            return again;
        }
        Request request = parseWords(bytes, start, end);
        if (request instanceof Command.Put put) {
            repeated.saw(put.topic());
        }
        return request;
    }

    private Request parseWords(Buffer bytes, int start, int end) {
        Verb verb = VerbIndex.ofKey(verbKey(bytes, start, end));
        Words words = new Words(bytes, start, end);
        if (verb == null) {
            if (words.is(PinnedCommand.PREFIX)) {
                return pinned(bytes, words);
            }
            return words.is(Fields.PREFIX) ? withFields(bytes, words) : noCommand(words);
        }
        try {
            return verb.read(new Arguments(verb, words, names));
        } catch (Arguments.Refused refused) {
            return refused.answer();
        } catch (IllegalArgumentException outOfRange) {
            return new CommandRefused(
                    ErrorCode.BAD_REQUEST, outOfRange.getMessage() + "; usage: " + verb.usage());
        }
    }

    /**
     * Returns the same request for another topic or partition, with any prefixes that it has. The
     * arguments are copied, so this is not meant for appends.
     *
     * @throws IllegalArgumentException if the request is not valid with that name
     */
    public static Command.OnTopic withTopic(Command.OnTopic command, String topic) {

        Buffer body = Buffer.buffer(command.verb() + " " + TopicName.check(topic));
        command.verb().write(command.unpinned(), body);
        Request renamed = new CommandParser().parse(body, 0, body.length());
        if (renamed instanceof CommandRefused refused) {
            throw new IllegalArgumentException(refused.message());
        }
        return Fields.replace(command, (Command.OnTopic) renamed);
    }

    private Request pinned(Buffer bytes, Words words) {
        long topicId = words.next() ? words.number() : Words.NOT_A_NUMBER;
        long groupId = words.next() ? words.number() : Words.NOT_A_NUMBER;
        if (topicId < 0
                || groupId < 0
                || !words.next()
                || words.start() == words.end()
                || words.is(PinnedCommand.PREFIX)) {
            return badPrefix("expected two decimal ids and a request");
        }
        Request request = parse(bytes, words.start(), words.end());
        if (request instanceof Command.OnTopic onTopic) {
            try {
                return new PinnedCommand(topicId, groupId, onTopic);
            } catch (IllegalArgumentException refused) {
                return badPrefix(refused.getMessage());
            }
        }
        return request instanceof Command other
                ? badPrefix(other.verb() + " does not name a topic")
                : request;
    }

    private Request withFields(Buffer bytes, Words words) {
        Fields fields;
        try {
            fields = words.next() ? Fields.parse(bytes, words.start(), words.stop()) : Fields.NONE;
        } catch (IllegalArgumentException malformed) {
            return badFields(malformed.getMessage());
        }
        if (!words.next() || words.start() == words.end()) {
            return badFields("expected fields and a request");
        }
        if (words.is(Fields.PREFIX) || words.is(PinnedCommand.PREFIX)) {
            return badFields("expected a verb after the fields, got " + words.text());
        }
        Request request = parseWords(bytes, words.start(), words.end());
        return request instanceof Command command ? fields.on(command) : request;
    }

    private static CommandRefused badFields(String what) {
        return new CommandRefused(ErrorCode.BAD_REQUEST, what + "; usage: " + Fields.USAGE);
    }

    private static CommandRefused badPrefix(String what) {
        return new CommandRefused(ErrorCode.BAD_REQUEST, what + "; usage: " + PinnedCommand.USAGE);
    }

    private static long verbKey(Buffer bytes, int start, int end) {
        int stop = Math.min(end, start + Verb.NAME_BYTES_MAX);
        long key = 0;
        int at = start;
        while (at < stop && bytes.getByte(at) != ' ') {
            key = key << Byte.SIZE | bytes.getByte(at) & 0xff;
            at++;
        }
        return at == end || bytes.getByte(at) == ' ' ? key : 0;
    }

    private static CommandRefused noCommand(Words words) {
        String hint = "; commands are upper-case words such as PUT, GET, STATE, METRICS";
        if (words.stop() - words.start() <= Verb.NAME_BYTES_MAX) {
            String upper = words.text().toUpperCase(Locale.ROOT);
            for (Verb verb : Verb.values()) {
                if (verb.name().equals(upper)) {
                    hint = "; commands are case-sensitive, so write " + verb.usage();
                }
            }
        }
        return new CommandRefused(
                ErrorCode.NO_COMMAND, "no such command: " + words.escaped() + hint);
    }
}
