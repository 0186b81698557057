package io.walrus.cli.output;

import io.vertx.core.buffer.Buffer;
import io.walrus.client.KeyedEntry;
import io.walrus.protocol.TopicRecord;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** What {@code --show} can print before the value of an entry. */
public enum EntryField {
    PARTITION,
    OFFSET,
    PLACE,
    TIME,
    TIMESTAMP,
    NOT_BEFORE,
    KEY,
    HEADERS;

    private static final String ALL = "all";
    private static final String ABSENT = "-";

    /** The words that {@code --show} accepts. */
    public static final class Words implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return Stream.concat(Arrays.stream(values()).map(EntryField::word), Stream.of(ALL))
                    .iterator();
        }
    }

    /** The fields that a word of {@code --show} stands for. */
    public static List<EntryField> parse(CommandLine command, String typed) {
        String word = typed.strip().toLowerCase(Locale.ROOT);
        List<EntryField> fields =
                Arrays.stream(values())
                        .filter(field -> word.equals(ALL) || word.equals(field.word()))
                        .toList();
        if (fields.isEmpty()) {
            throw new CommandLine.ParameterException(
                    command,
                    "--show must list some of %s, got '%s'"
                            .formatted(String.join(", ", new Words()), typed));
        }
        return fields;
    }

    private String word() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** This field of an entry, which never contains a tab or a line break. */
    public String textIn(EntryLine entry) {
        TopicRecord record = entry.record();
        Object value =
                switch (this) {
                    case PARTITION -> Objects.requireNonNullElse(entry.partition(), 0);
                    case OFFSET -> entry.topicOffset() < 0 ? null : entry.topicOffset();
                    case PLACE -> entry.place();
                    case TIME -> entry.time();
                    case TIMESTAMP ->
                            record.timestampMillis() < 0
                                    ? entry.time()
                                    : Instant.ofEpochMilli(record.timestampMillis());
                    case NOT_BEFORE ->
                            record.notBeforeMillis() < 0
                                    ? null
                                    : Instant.ofEpochMilli(record.notBeforeMillis());
                    case KEY -> keyText(KeyedEntry.keyOf(record));
                    case HEADERS ->
                            record.headers().isEmpty()
                                    ? null
                                    : record.headers().stream()
                                            .map(EntryField::headerText)
                                            .collect(Collectors.joining(","));
                };
        return value == null ? ABSENT : value.toString();
    }

    /** Returns a name that a client chose as one word that is safe to print. */
    public static String printable(String name) {
        return escaped(Buffer.buffer(name), " ");
    }

    private static @Nullable String keyText(@Nullable Buffer key) {
        return key == null ? null : escaped(key, key.length() == 1 ? ABSENT : "");
    }

    /** Returns the key that is printed as this text. Any other backslash stands for itself. */
    public static Buffer parseKey(String text) {
        Buffer key = Buffer.buffer();
        Matcher escape = Pattern.compile("\\\\x(\\p{XDigit}{2})").matcher(text);
        int from = 0;
        for (; escape.find(); from = escape.end()) {
            key.appendString(text.substring(from, escape.start()))
                    .appendBytes(HexFormat.of().parseHex(escape.group(1)));
        }
        return key.appendString(text.substring(from));
    }

    private static String headerText(TopicRecord.Header header) {
        String name = escaped(Buffer.buffer(header.name()), ",=");
        Buffer value = header.value();
        return value == null ? name : name + "=" + escaped(value, ",");
    }

    /**
     * Writes control characters, backslashes, the given characters and binary data as hex escapes.
     */
    private static String escaped(Buffer bytes, String reserved) {
        HexFormat escapes = HexFormat.of().withPrefix("\\x");
        String text = EntryLine.decodeUtf8(bytes.getBytes()).orElse(null);
        if (text == null) {
            return escapes.formatHex(bytes.getBytes());
        }
        var out = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char next = text.charAt(i);
            if (Character.isISOControl(next) || next == '\\' || reserved.indexOf(next) >= 0) {
                escapes.formatHex(out, String.valueOf(next).getBytes(StandardCharsets.UTF_8));
            } else {
                out.append(next);
            }
        }
        return out.toString();
    }
}
