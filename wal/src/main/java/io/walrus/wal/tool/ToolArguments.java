package io.walrus.wal.tool;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;

/**
 * What was asked for.
 *
 * @param topic the only topic to look at, or null for all
 * @param from first offset
 * @param count most entries
 */
record ToolArguments(Verb verb, Path dir, String topic, long from, long count, Format format) {

    enum Verb {
        VERIFY,
        DUMP,
        STATS
    }

    enum Format {
        TEXT,
        HEX,
        JSON
    }

    static final String USAGE =
            """
            usage: walrus wal verify DIR
                   walrus wal dump DIR [--topic NAME] [--from OFFSET] [-n COUNT] [--format text|hex|json]
                   walrus wal stats DIR [--topic NAME] [--format text|json]

            Inspect a log directory without changing it, even while the log is in use.
              verify  Read every frame and report any damage.
              dump    Print entries.
              stats   Print the offsets, entry count and size of each topic.

            Exit codes:
              0  No damage was found.
              1  The disk failed.
              2  The arguments are invalid, or DIR is not a log.
              8  The log is damaged.
            """;

    /** The arguments make no sense; the message says which one. */
    static final class MisusedException extends Exception {
        private static final long serialVersionUID = 1L;

        MisusedException(String message) {
            super(message);
        }
    }

    static boolean wantHelp(String[] args) {
        List<String> words = List.of(args);
        return words.contains("--help") || words.contains("-h");
    }

    static ToolArguments parse(String[] args) throws MisusedException {
        Deque<String> left = new ArrayDeque<>(List.of(args));
        Verb verb =
                choice(Verb.class, "the command", next(left, "a command (verify, dump or stats)"));
        Path dir = null;
        String topic = null;
        long from = 0;
        long count = Long.MAX_VALUE;
        Format format = Format.TEXT;
        while (!left.isEmpty()) {
            String word = left.pop();
            switch (word) {
                case "--topic" -> topic = next(left, "a topic name after --topic");
                case "--from" -> from = number(word, next(left, "an offset after --from"));
                case "-n" -> count = number(word, next(left, "a count after -n"));
                case "--format" ->
                        format =
                                choice(
                                        Format.class,
                                        word,
                                        next(left, "text, hex or json after --format"));
                default -> dir = directory(dir, word);
            }
        }
        if (dir == null) {
            throw new MisusedException("missing a log directory");
        }
        return new ToolArguments(verb, dir, topic, from, count, format);
    }

    private static Path directory(Path before, String word) throws MisusedException {
        if (before != null || word.startsWith("-")) {
            throw new MisusedException("unexpected argument: " + word);
        }
        try {
            return Path.of(word);
        } catch (InvalidPathException refused) {
            throw new MisusedException("invalid directory name: " + refused.getMessage());
        }
    }

    private static String next(Deque<String> left, String expected) throws MisusedException {
        if (left.isEmpty()) {
            throw new MisusedException("missing " + expected);
        }
        return left.pop();
    }

    private static long number(String option, String word) throws MisusedException {
        try {
            long number = Long.parseLong(word);
            if (number >= 0) {
                return number;
            }
        } catch (NumberFormatException notOne) {
            // falls through to the refusal, which says the same of a negative one
        }
        throw new MisusedException(option + " must be a non-negative integer, got " + word);
    }

    private static <E extends Enum<E>> E choice(Class<E> type, String what, String word)
            throws MisusedException {
        for (E constant : type.getEnumConstants()) {
            if (constant.name().toLowerCase(Locale.ROOT).equals(word)) {
                return constant;
            }
        }
        throw new MisusedException(
                "%s must be one of %s, got %s"
                        .formatted(
                                what,
                                List.of(type.getEnumConstants())
                                        .toString()
                                        .toLowerCase(Locale.ROOT),
                                word));
    }
}
