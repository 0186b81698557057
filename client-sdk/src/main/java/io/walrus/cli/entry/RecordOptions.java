package io.walrus.cli.entry;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.input.DurationConverter;
import io.walrus.cli.input.TimeParser;
import io.walrus.cli.output.EntryLine;
import io.walrus.cli.output.Separator;
import io.walrus.client.KeyedEntry;
import io.walrus.protocol.TopicRecord;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** The options of {@code put} that store something together with a value. */
public final class RecordOptions {

    private static final Duration DELAY_MAX = Duration.ofDays(36_500);

    @Option(
            names = "--record-key",
            paramLabel = "KEY",
            description =
                    "The key, such as an order ID. It is stored beside the value and selects the partition."
                            + " Kafka clients see it, and groups created with --by-key deliver each key's entries in order.")
    private @Nullable String recordKey;

    /** The older form of a key, which the help of {@code walrus} itself describes. */
    @Option(names = "--key", paramLabel = "KEY")
    private @Nullable String envelopeKey;

    @Option(
            names = "--key-separator",
            paramLabel = "SEP",
            converter = Separator.Converter.class,
            description =
                    "Split each line into a record key and a value at the first SEP, such as ':' or '\\t'. Blank lines are skipped.")
    private @Nullable Separator keySeparator;

    @Option(
            names = "--header",
            paramLabel = "NAME=VALUE",
            description =
                    "Add a header. Repeat the option for more. A NAME without '=' has a null value.")
    private final List<String> headers = new ArrayList<>();

    @Option(
            names = "--timestamp",
            paramLabel = "TIME",
            converter = TimeConverter.class,
            description =
                    "The producer's timestamp, such as 2026-03-01T12:30:00Z or -1h. Default: the time of the append.")
    private @Nullable Instant timestamp;

    @Option(
            names = "--delay",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description =
                    "Keep groups from delivering the entry for this long, such as 10m. Other readers see it at once.")
    private @Nullable Duration delay;

    @Option(
            names = "--not-before",
            paramLabel = "TIME",
            converter = TimeConverter.class,
            description = "Like --delay, but until a time such as '2026-03-01 12:30'.")
    private @Nullable Instant notBefore;

    @Option(
            names = "--null",
            description =
                    "Store a null value; omit DATA. With a record key, this is a tombstone, which deletes the key from a compacted topic."
                            + " With input from a file or a pipe, every empty value becomes null.")
    private boolean isNull;

    public boolean isNull() {
        return isNull;
    }

    boolean hasRecordKey() {
        return recordKey != null || keySeparator != null;
    }

    boolean hasEnvelope() {
        return envelopeKey != null;
    }

    /**
     * Refuses options that contradict each other or the input.
     *
     * @param isSingle whether the input is one entry rather than lines
     */
    public void check(CommandLine command, boolean isSingle) {
        refuseIf(
                command,
                envelopeKey != null && !isSingle,
                "--key applies only to a single entry; pass DATA or use --whole. For lines, use --record-key or --key-separator");
        refuseIf(
                command,
                envelopeKey != null
                        && (recordKey != null
                                || !headers.isEmpty()
                                || timestamp != null
                                || delay != null
                                || notBefore != null
                                || isNull),
                "--key stores the key inside the value, and cannot be combined with the options of a record; use --record-key instead");
        refuseIf(
                command,
                keySeparator != null && isSingle,
                "--key-separator applies only to lines read from standard input (-) or --file; use --record-key for a single entry");
        refuseIf(
                command,
                keySeparator != null && recordKey != null,
                "--key-separator cannot be combined with --record-key");
        refuseIf(
                command,
                keySeparator != null && keySeparator.isEmpty(),
                "--key-separator must not be empty");
        refuseIf(
                command,
                delay != null && notBefore != null,
                "--delay cannot be combined with --not-before");
        refuseIf(
                command,
                delay != null && delay.compareTo(DELAY_MAX) > 0,
                "--delay must be at most " + DELAY_MAX.toDays() + " days");
        for (String header : headers) {
            refuseIf(
                    command,
                    header.isEmpty() || header.startsWith("=") || header.matches("[^=]*: [^=]*"),
                    "--header must be NAME=VALUE, got '" + header + "'");
        }
    }

    private static void refuseIf(CommandLine command, boolean isWrong, String message) {
        if (isWrong) {
            throw new CommandLine.ParameterException(command, message);
        }
    }

    /** The record key and the headers as they were typed, which a wrong locale may have damaged. */
    String typedText() {
        return recordKey + String.join("", headers);
    }

    /**
     * Builds the record for a value, or for a line with a key and a value.
     *
     * @throws IllegalArgumentException if the line lacks the key separator
     */
    public TopicRecord record(byte[] input) {
        if (envelopeKey != null) {
            return TopicRecord.of(new KeyedEntry(envelopeKey, Buffer.buffer(input)).write());
        }
        Buffer key = recordKey == null ? null : Buffer.buffer(recordKey);
        byte[] value = input;
        if (keySeparator != null) {
            int at = keySeparator.indexIn(input);
            if (at < 0) {
                throw new IllegalArgumentException(
                        "expected a key, the --key-separator and a value, but the line has no separator");
            }
            key = Buffer.buffer(Arrays.copyOf(input, at));
            value = Arrays.copyOfRange(input, at + keySeparator.length(), input.length);
        }
        return new TopicRecord(
                key,
                headers.isEmpty()
                        ? List.of()
                        : headers.stream().map(RecordOptions::header).toList(),
                millis(timestamp),
                notBeforeMillis(),
                isNull && value.length == 0 ? null : Buffer.buffer(value));
    }

    /** The not-before time of an entry that is sent now, or {@link TopicRecord#NO_TIME}. */
    long notBeforeMillis() {
        return millis(delay == null ? notBefore : Instant.now().plus(delay));
    }

    /** Whether a line is blank where a key and a value are expected, so that it holds no entry. */
    boolean skips(byte[] line) {
        return keySeparator != null && EntryLine.isBlank(line) && keySeparator.indexIn(line) < 0;
    }

    private static TopicRecord.Header header(String typed) {
        int at = typed.indexOf('=');
        return at < 0
                ? new TopicRecord.Header(typed, null)
                : new TopicRecord.Header(
                        typed.substring(0, at), Buffer.buffer(typed.substring(at + 1)));
    }

    private static long millis(@Nullable Instant time) {
        return time == null ? TopicRecord.NO_TIME : time.toEpochMilli();
    }

    /** Reads the times that {@link TimeParser} reads, as far as a record can carry them. */
    static final class TimeConverter implements CommandLine.ITypeConverter<Instant> {
        @Override
        public Instant convert(String text) {
            return TimeParser.parse(text, Clock.system(ZoneId.systemDefault()))
                    .filter(TimeParser::fitsRecord)
                    .orElseThrow(
                            () ->
                                    new CommandLine.TypeConversionException(
                                            "expected a time in 1970 or later, such as '2026-03-01 12:30', 2026-03-01T12:30:00Z or 1772368200000, got '"
                                                    + text
                                                    + "'"));
        }
    }
}
