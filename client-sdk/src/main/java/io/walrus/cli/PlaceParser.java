package io.walrus.cli;

import io.walrus.client.Place;
import io.walrus.client.WalrusClient;
import java.time.Clock;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;

/**
 * A place as a person writes it: {@code beginning}, {@code end} or what Kafka's tools call them,
 * {@code SEGMENT:OFFSET}, or a time as {@link TimeParser} reads it.
 */
final class PlaceParser {

    private static final Pattern NUMBERS = Pattern.compile("([0-9]{1,9}):([0-9]{1,18})");

    private final Place named;
    private final Instant time;

    private PlaceParser(Place named, Instant time) {
        this.named = named;
        this.time = time;
    }

    /** What the text says; anything else is a usage error that names the option or parameter. */
    static PlaceParser parse(CommandLine command, String name, String text) {
        switch (text.strip().toLowerCase(Locale.ROOT)) {
            case "end", "latest", "now" -> {
                return new PlaceParser(null, null);
            }
            case "beginning", "start", "earliest" -> {
                return new PlaceParser(Place.FIRST, null);
            }
            default -> {
                // a place in numbers, or a time
            }
        }
        Optional<Instant> time = TimeParser.parse(text, Clock.systemDefaultZone());
        if (time.isPresent()) {
            return new PlaceParser(null, time.get());
        }
        Matcher numbers = NUMBERS.matcher(text);
        if (!numbers.matches() || Integer.parseInt(numbers.group(1)) == 0) {
            throw new CommandLine.ParameterException(
                    command,
                    name
                            + " must be beginning, end, SEGMENT:OFFSET such as 1:0, or a time such as -10m,"
                            + " '2026-03-01 12:30', 12:30:00 or 2026-03-01T12:30:00Z, got '"
                            + text
                            + "'"
                            + (text.matches("-[0-9]+")
                                    ? "; -n "
                                            + text.substring(1)
                                            + " shows that many entries from the end"
                                    : ""));
        }
        return new PlaceParser(
                new Place(Integer.parseInt(numbers.group(1)), Long.parseLong(numbers.group(2))),
                null);
    }

    /** Whether the text means the same place whenever it is used, unlike {@code end} or a time. */
    boolean isFixed() {
        return named != null;
    }

    boolean isEnd() {
        return named == null && time == null;
    }

    /**
     * The id of the topic in which {@link #in} is about to look the place up; 0 for a place that is
     * given literally.
     */
    long topicId(ServerConnection connection, String topic) {
        return named == null ? connection.topicId(topic) : 0;
    }

    /** The place in a topic; its end, or a time, is asked for. */
    Place in(WalrusClient client, String topic) {
        if (time != null) {
            return ServerConnection.await(client.placeAt(topic, time));
        }
        return isEnd() ? ServerConnection.await(client.end(topic)) : named;
    }
}
