package io.walrus.cli.command;

import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.TimeParser;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryWriter;
import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import io.walrus.report.TopicState;
import java.time.Clock;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * A place as a person writes it: {@code beginning}, {@code end} or what Kafka's tools call them,
 * {@code SEGMENT:OFFSET}, a topic offset as {@code offset:N}, or a time as {@link TimeParser} reads
 * it.
 */
public final class PlaceParser {

    private static final Pattern NUMBERS = Pattern.compile("([0-9]{1,9}):([0-9]{1,18})");
    private static final Pattern TOPIC_OFFSET = Pattern.compile("offset[:=]([0-9]{1,18})");

    private final @Nullable Place named;
    private final @Nullable Instant time;
    private final @Nullable Long topicOffset;

    /** The text of a place that has a meaning only within one partition. */
    private final @Nullable String local;

    private PlaceParser(
            @Nullable Place named,
            @Nullable Instant time,
            @Nullable Long topicOffset,
            @Nullable String local) {
        this.named = named;
        this.time = time;
        this.topicOffset = topicOffset;
        this.local = local;
    }

    /** What the text says; anything else is a usage error that names the option or parameter. */
    public static PlaceParser parse(CommandLine command, String name, String text) {
        String word = text.strip().toLowerCase(Locale.ROOT);
        switch (word) {
            case "end", "latest", "now" -> {
                return new PlaceParser(null, null, null, null);
            }
            case "beginning", "start", "earliest" -> {
                return new PlaceParser(Place.FIRST, null, null, null);
            }
            default -> {
                // a place in numbers, or a time
            }
        }
        Matcher offset = TOPIC_OFFSET.matcher(word);
        if (offset.matches()) {
            return new PlaceParser(null, null, Long.parseLong(offset.group(1)), text);
        }
        Optional<Instant> time = TimeParser.parse(text, Clock.systemDefaultZone());
        if (time.isPresent()) {
            return new PlaceParser(null, time.get(), null, null);
        }
        Matcher numbers = NUMBERS.matcher(text);
        if (!numbers.matches() || Integer.parseInt(numbers.group(1)) == 0) {
            throw new CommandLine.ParameterException(
                    command,
                    name
                            + " must be beginning, end, a topic offset such as offset:42, or a time such as -10m,"
                            + " '2026-03-01 12:30', 12:30:00 or 2026-03-01T12:30:00Z, got '"
                            + text
                            + "'"
                            + hint(text));
        }
        return new PlaceParser(
                new Place(Integer.parseInt(numbers.group(1)), Long.parseLong(numbers.group(2))),
                null,
                null,
                text);
    }

    /**
     * Like {@link #parse}, for a destructive command: ten digits meant as an offset would be read
     * as Unix time.
     */
    public static PlaceParser parseUnambiguous(CommandLine command, String name, String text) {
        if (text.strip().matches("[0-9]+")) {
            throw new CommandLine.ParameterException(
                    command,
                    "%s must not be a bare number, got %s; write offset:%s for a topic offset, or @%s for Unix time"
                            .formatted(name, text, text, text));
        }
        return parse(command, name, text);
    }

    private static String hint(String text) {
        if (text.matches("-[0-9]+")) {
            return "; -n " + text.substring(1) + " shows that many entries from the end";
        }
        return text.matches("[0-9]+") ? "; for a topic offset, write offset:" + text : "";
    }

    /** Whether the text means the same place whenever it is used, unlike {@code end} or a time. */
    public boolean isFixed() {
        return named != null || topicOffset != null;
    }

    public boolean isEnd() {
        return !isFixed() && time == null;
    }

    /** Fails if this is a position within one partition, but the name stands for several. */
    public void checkAppliesTo(TopicPartitions partitions) {
        if (local != null) {
            partitions.requireOne(local);
        }
    }

    /**
     * The id of the topic in which {@link #in} is about to look the place up; 0 for a place that is
     * given literally.
     */
    public long topicId(TopicState state) {
        return named == null ? state.topicId() : 0;
    }

    /** The place in one partition. An end, a time or a topic offset is looked up. */
    public Place in(WalrusClient client, String topic) {
        if (time != null) {
            return ServerConnection.await(client.placeAt(topic, time));
        }
        if (topicOffset != null) {
            return ServerConnection.await(client.locate(topic, topicOffset));
        }
        return isEnd() ? ServerConnection.await(client.stableEnd(topic)) : named;
    }

    /** The topic offset of the place in one partition, whose STATE is given. */
    public long offsetIn(WalrusClient client, String topic, TopicState state) {
        // A node that abridges STATE checks the place itself.
        Long count =
                named == null || TopicStates.isAbridged(state, named.segment())
                        ? null
                        : state.sealedSegments().get(named.segment());
        if (count != null && named.offset() > count) {
            // The topic offset of such a place would be in a later segment.
            throw CliFailure.refused(
                    "%s has no place %s, because segment %d has %s"
                            .formatted(topic, named, named.segment(), EntryWriter.counted(count)));
        }
        if (topicOffset != null) {
            return topicOffset;
        }
        return Place.FIRST.equals(named)
                ? 0
                : ServerConnection.await(client.topicOffset(topic, in(client, topic)));
    }
}
