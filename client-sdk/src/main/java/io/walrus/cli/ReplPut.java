package io.walrus.cli;

import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A {@code put} at the prompt: {@code put TOPIC [--key KEY] DATA}. The data is the rest of the
 * line, including its dashes and spaces, so the line does not go through the argument parser.
 *
 * @param data as it was typed, with its quotes
 */
record ReplPut(String topic, @Nullable String key, String data) {

    private static final String KEY = "--key(?:=|\\s+)(\"[^\"]*\"|'[^']*'|\\S+)";
    private static final Pattern KEY_THEN_DATA =
            Pattern.compile("\\s*" + KEY + "\\s(.*)", Pattern.DOTALL);
    private static final Pattern KEY_THEN_TOPIC =
            Pattern.compile(KEY + "\\s+(\\S+)\\s(.*)", Pattern.DOTALL);
    private static final Pattern KEY_OPTION =
            Pattern.compile("\\s*--key(?:[=\\s].*)?", Pattern.DOTALL);

    /**
     * @throws CliFailure if the topic, the key or the data is missing
     */
    static ReplPut of(ReplLine line) {
        if (line.data() == null) {
            throw incomplete();
        }
        String topic = line.words().get(1);
        Matcher keyFirst = KEY_THEN_TOPIC.matcher(topic + " " + line.data());
        if (keyFirst.matches()) {
            return new ReplPut(
                    ReplLine.unquoted(keyFirst.group(2)),
                    ReplLine.unquoted(keyFirst.group(1)),
                    keyFirst.group(3));
        }
        Matcher keyed = KEY_THEN_DATA.matcher(line.data());
        if (keyed.matches()) {
            return new ReplPut(topic, ReplLine.unquoted(keyed.group(1)), keyed.group(2));
        }
        if (KEY_OPTION.matcher(line.data()).matches()) {
            throw incomplete();
        }
        return new ReplPut(topic, null, line.data());
    }

    private static CliFailure incomplete() {
        return new CliFailure(
                ExitCode.USAGE, "put needs a topic and data: put TOPIC [--key KEY] DATA");
    }

    String payload() {
        return ReplLine.unquoted(data);
    }

    /** The first word of unquoted data that was probably meant as one of these options. */
    Optional<String> optionInData(Set<String> options) {
        return payload().equals(data)
                ? Pattern.compile("\\s+")
                        .splitAsStream(data)
                        .map(word -> word.replaceFirst("=.*", ""))
                        .filter(word -> word.startsWith("--") && options.contains(word))
                        .findFirst()
                : Optional.empty();
    }
}
