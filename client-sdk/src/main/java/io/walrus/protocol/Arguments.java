package io.walrus.protocol;

import io.vertx.core.buffer.Buffer;
import java.util.List;
import java.util.Optional;

/**
 * The arguments of one request, asked for in the order of its verb's usage, which also names them
 * in refusals.
 *
 * <p>The last one is all that is left of the body. What is missing or not of its kind throws a
 * {@link Refused}.
 */
final class Arguments {

    private final Verb verb;
    private final Words words;
    private final TopicCache names;
    private int taken;

    /**
     * @param words stands on the verb
     * @param names the names that the connection has used before
     */
    Arguments(Verb verb, Words words, TopicCache names) {
        this.verb = verb;
        this.words = words;
        this.names = names;
    }

    /** The name of a topic or cursor. */
    String name() {
        next();
        return checkedName();
    }

    /** Reads the name of a topic, or the word for all topics. */
    String topicOrAll() {
        next();
        return words.is(LossCommand.ALL) ? LossCommand.ALL : checkedName();
    }

    private String checkedName() {
        String name = words.name(names);
        boolean isTopic = taken == 1 || !isCursorOrGroup(argument());
        if (isTopic ? name == null : !TopicName.isLegalCursor(name)) {
            String rule = isTopic ? TopicName.RULE : TopicName.CURSOR_RULE;
            throw new Refused(ErrorCode.BAD_TOPIC, "a name must be " + rule + came());
        }
        return name;
    }

    private static boolean isCursorOrGroup(String argument) {
        return argument.equals("name") || argument.equals("group");
    }

    int integer() {
        long number = number();
        if (number > Integer.MAX_VALUE) {
            throw notANumber(Integer.MAX_VALUE);
        }
        return (int) number;
    }

    long number() {
        next();
        long number = words.number();
        if (number == Words.NOT_A_NUMBER) {
            throw notANumber(Long.MAX_VALUE);
        }
        return number;
    }

    /** Reads a last argument that may be omitted. */
    long numberOrZero() {
        return words.isLast() ? 0 : number();
    }

    /** All that is left, byte for byte. */
    Buffer payload() {
        rest(
                "the payload is missing; put one space after the topic, followed by the payload,"
                        + " which may be empty");
        return words.slice();
    }

    /** A count, and as many entries. */
    List<Buffer> entries() {
        int count = integer();
        Range.count(count);
        return entries(count);
    }

    /** A count, and as many encoded records. */
    List<Buffer> records() {
        int count = integer();
        Range.records(count);
        return entries(count);
    }

    private List<Buffer> entries(int count) {
        rest("the entries are missing; put one space after the count");
        List<Buffer> entries = words.entries(count);
        if (entries == null) {
            throw badRequest(
                    "the %d bytes after the count are not %d entries of [u32 little-endian length][bytes]"
                            .formatted(words.end() - words.start(), count));
        }
        return entries;
    }

    /** A count, and as many receipts. */
    List<Receipt> receipts() {
        List<Buffer> entries = entries();
        if (entries.stream().anyMatch(entry -> !Receipt.isOne(entry))) {
            throw badRequest(
                    "a receipt must be the first %d bytes of an entry returned by TAKE"
                            .formatted(Receipt.BYTES));
        }
        return entries.stream().map(Receipt::read).toList();
    }

    String token() {
        rest("the token is missing");
        return words.text();
    }

    /** The next argument as text, with any spaces if it is the last. */
    String text() {
        next();
        return words.text();
    }

    boolean isForced() {
        return !either("safe", "force");
    }

    /** Reads one of two words, and returns whether it is the first. */
    boolean either(String first, String second) {
        next();
        if (!words.is(first) && !words.is(second)) {
            throw badRequest("%s must be %s or %s%s".formatted(argument(), first, second, came()));
        }
        return words.is(first);
    }

    String readRule() {
        next();
        if (words.is(Range.RELEASED_AT_MOST_ONCE)) {
            return Range.RELEASED_AT_MOST_ONCE;
        }
        for (String rule : Range.READ_RULES) {
            if (words.is(rule)) {
                return rule;
            }
        }
        throw badRequest(argument() + " must be one of " + Range.READ_RULES + came());
    }

    Optional<Retention> retention() {
        next();
        try {
            return Retention.parse(words.text());
        } catch (IllegalArgumentException refused) {
            throw badRequest(
                    "retention must be everything, as-cluster, or any of"
                            + " age=MILLIS,bytes=N,entries=N,unread"
                            + came());
        }
    }

    /** For a verb that stands alone. */
    <C extends Command> C none(C command) {
        if (words.rest()) {
            throw badRequest(verb + " takes no arguments, got " + words.escaped());
        }
        return command;
    }

    private void next() {
        taken++;
        if (!(taken == verb.arguments().size() ? words.rest() : words.next())) {
            throw badRequest("an argument is missing after " + words.escaped());
        }
    }

    private void rest(String ifMissing) {
        taken++;
        if (!words.rest()) {
            throw badRequest(ifMissing);
        }
    }

    private String argument() {
        return verb.arguments().get(taken - 1);
    }

    private Refused notANumber(long max) {
        return badRequest(
                "%s must be a decimal number from 0 to %d%s".formatted(argument(), max, came()));
    }

    /** The last argument is all that is left, so superfluous ones are a part of it. */
    private String came() {
        boolean isLast = taken == verb.arguments().size();
        return (isLast && words.hasSpace() ? " and must be the last argument" : "")
                + ", got "
                + words.escaped();
    }

    private Refused badRequest(String what) {
        return new Refused(ErrorCode.BAD_REQUEST, what + "; usage: " + verb.usage());
    }

    /** Leaves the middle of a command; {@link CommandParser} answers with it. */
    static final class Refused extends RuntimeException {

        private static final long serialVersionUID = 1;

        private final transient CommandRefused answer;

        Refused(ErrorCode code, String message) {
            super(message, null, false, false);
            this.answer = new CommandRefused(code, message);
        }

        CommandRefused answer() {
            return answer;
        }
    }
}
