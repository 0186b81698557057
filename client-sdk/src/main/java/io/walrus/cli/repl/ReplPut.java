package io.walrus.cli.repl;

import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.entry.ConditionOptions;
import io.walrus.cli.entry.PutCommand;
import io.walrus.cli.entry.RecordOptions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.retention.DelayWarning;
import io.walrus.protocol.TopicRecord;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;

/**
 * A {@code put} at the prompt: {@code put TOPIC [OPTION...] DATA}. The data is the rest of the
 * line, including its dashes and spaces, so only the options before it go through the argument
 * parser.
 *
 * @param options each in the form {@code --name=value}, or {@code --null}
 * @param data as it was typed, with its quotes; null if the line ends before it
 */
record ReplPut(String topic, List<String> options, @Nullable String data) {

    private static final String WITH_VALUE =
            "--(?:key|record-key|header|timestamp|delay|not-before|partition|expect-offset|if-unchanged-since)";
    private static final Pattern OPTION =
            Pattern.compile(
                    "\\s*(?:("
                            + WITH_VALUE
                            + ")(?:=|\\s+)(\"[^\"]*\"|'[^']*'|\\S+)|--null)(\\s|\\z)");
    private static final Pattern WITHOUT_ITS_VALUE =
            Pattern.compile("\\s*" + WITH_VALUE + "=?\\s*");
    private static final Pattern WORD = Pattern.compile("\\s*(\\S+)(\\s|\\z)");

    /** What the options are parsed into. */
    private static final class Parsed {
        @Mixin private final RecordOptions record = new RecordOptions();
        @Mixin private final PartitionOption partition = new PartitionOption();
        @Mixin private final ConditionOptions expected = new ConditionOptions();
    }

    /**
     * @throws CliFailure if the topic or the value of an option is missing
     */
    static ReplPut of(ReplLine line) {
        if (line.data() == null) {
            throw incomplete();
        }
        var options = new ArrayList<String>();
        String rest = afterOptions(line.words().get(1) + " " + line.data(), options);
        Matcher topic = WORD.matcher(rest == null ? "" : rest);
        if (rest == null || !topic.lookingAt()) {
            throw incomplete();
        }
        String data =
                topic.group(2).isEmpty()
                        ? null
                        : afterOptions(rest.substring(topic.end()), options);
        if (data != null && WITHOUT_ITS_VALUE.matcher(data).matches()) {
            throw incomplete();
        }
        return new ReplPut(ReplLine.unquoted(topic.group(1)), options, data);
    }

    /** Collects the options at the start of a text, and returns what follows them, if anything. */
    private static @Nullable String afterOptions(String text, List<String> options) {
        String rest = text;
        for (Matcher option = OPTION.matcher(rest); option.lookingAt(); option.reset(rest)) {
            // A second --key is data, as in earlier releases.
            if (options.stream().anyMatch(earlier -> earlier.startsWith("--key="))
                    && "--key".equals(option.group(1))) {
                break;
            }
            options.add(
                    option.group(1) == null
                            ? "--null"
                            : option.group(1) + "=" + ReplLine.unquoted(option.group(2)));
            if (option.group(3).isEmpty()) {
                return null;
            }
            rest = rest.substring(option.end());
        }
        return rest;
    }

    private static CliFailure incomplete() {
        return CliFailure.misused("put needs a topic and data: put TOPIC [--record-key KEY] DATA");
    }

    /**
     * Appends the entry.
     *
     * @param charset turns the characters of the line back into the bytes that were typed
     */
    void run(WalrusCommand root, Charset charset) {
        var parsed = new Parsed();
        var command = new CommandLine(parsed).setExpandAtFiles(false);
        command.parseArgs(
                options.stream()
                        .map(option -> new String(option.getBytes(charset), StandardCharsets.UTF_8))
                        .toArray(String[]::new));
        parsed.record.check(command, true);
        parsed.expected.check(command, parsed.record);
        if (data == null && !parsed.record.isNull()) {
            throw incomplete();
        }
        if (data != null && !data.isBlank() && parsed.record.isNull()) {
            throw CliFailure.misused("--null stores no value; omit the data");
        }
        TopicRecord record =
                parsed.record.record(
                        parsed.record.isNull() ? new byte[0] : payload().getBytes(charset));
        String name = parsed.partition.select(command, topic);
        DelayWarning.check(root, name, record.notBeforeMillis());
        if (parsed.expected.isGiven()) {
            parsed.expected.put(root, root.connection(), name, record);
        } else {
            PutCommand.putOne(root, root.connection(), name, record);
        }
    }

    private String payload() {
        return data == null ? "" : ReplLine.unquoted(data);
    }

    /** Whether the data starts with a quote that it does not contain again. */
    boolean hasUnclosedQuote() {
        return data != null
                && (data.startsWith("\"") || data.startsWith("'"))
                && data.indexOf(data.charAt(0), 1) < 0;
    }

    /** The first word of unquoted data that was probably meant as one of these options. */
    Optional<String> optionInData(Set<String> known) {
        return payload().equals(data)
                ? Pattern.compile("\\s+")
                        .splitAsStream(payload())
                        .map(word -> word.replaceFirst("=.*", ""))
                        .filter(word -> word.startsWith("--") && known.contains(word))
                        .findFirst()
                : Optional.empty();
    }
}
