package io.walrus.cli;

import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus tail TOPIC}: shows entries and takes none. */
@CommandLine.Command(
        name = "tail",
        description =
                "Show a topic's last entries, or read from a given place, without moving a cursor.",
        mixinStandardHelpOptions = true)
final class TailCommand implements Runnable {

    private static final long LAST = 10;
    private static final int RETRIES_MAX = 5;

    /** Some minutes: a server that restarts is waited for. */
    private static final int FOLLOWING_RETRIES_MAX = 1_500;

    private static final Duration FOREVER = Duration.ofDays(36_500);

    @ParentCommand private WalrusCommand root;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;
    @Mixin private OutputOptions output;

    @Parameters(paramLabel = "TOPIC", description = "The name of the topic.")
    private String topic;

    @Option(
            names = "-n",
            paramLabel = "N",
            description =
                    "Show the last N entries (default: 10). With --from, stop after N entries instead.")
    private Long count;

    @Option(
            names = "--from",
            paramLabel = "PLACE",
            description =
                    "Where to start: beginning, end (requires --follow), SEGMENT:OFFSET, or a time."
                            + " A time can be relative (-90s, -1h30m), today, Unix time in seconds, or a date"
                            + " such as '2026-03-01 12:30' or 2026-03-01T12:30:00Z. Times without a zone are local.")
    private String from;

    @Option(
            names = {"-f", "--follow"},
            description = "Keep waiting for new entries at the end of the topic.")
    private boolean isFollowing;

    @Option(
            names = "--until-idle",
            paramLabel = "TIME",
            converter = DurationConverter.class,
            description = "With --follow, stop when no entry has arrived for this long.")
    private Duration untilIdle;

    @Option(
            names = {"-o", "--output", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "text",
            description =
                    "Output format: text (the entry's bytes, default), json (includes the segment and offset) or hex.")
    private EntryFormat format;

    @Override
    public void run() {
        String name = WalrusCommand.topic(spec.commandLine(), topic);
        check();
        PlaceParser word =
                from == null ? null : PlaceParser.parse(spec.commandLine(), "--from", from);
        if (word != null && word.isEnd() && !isFollowing) {
            throw usage(
                    "--from " + from + " requires --follow; omit --from to show the last entries");
        }
        ServerConnection connection = root.connect(spec.commandLine(), server);
        // Asked first, so that a missing topic or server is reported at once and not retried.
        long topicId = connection.topicId(name);
        TopicReaderOptions options =
                new TopicReaderOptions()
                        .setTopicId(topicId)
                        .setStart(start(connection, name, word))
                        .setEndingAtEnd(!isFollowing)
                        .setRetriesMax(isFollowing ? FOLLOWING_RETRIES_MAX : RETRIES_MAX);
        long wanted = from == null || count == null ? Long.MAX_VALUE : count;
        TopicReader reader = connection.client().reader(name, options);
        reader.missedHandler(
                missed ->
                        root.note(
                                "%,d entries were removed by the topic's retention rule; resuming after them"
                                        .formatted(missed)));
        try (EntryQueue entries = new EntryQueue(reader)) {
            print(entries, wanted);
        } finally {
            root.flush();
        }
    }

    private void check() {
        if (count != null && count < 1) {
            throw usage("-n must be at least 1, got " + count);
        }
        if (untilIdle != null && !isFollowing) {
            throw usage("--until-idle requires --follow");
        }
    }

    private Place start(ServerConnection connection, String name, PlaceParser word) {
        return word != null
                ? word.in(connection.client(), name)
                : TopicEnd.of(connection, name).back(count == null ? LAST : count);
    }

    private void print(EntryQueue entries, long wanted) {
        for (long printed = 0; printed < wanted; printed++) {
            if (entries.isEmpty()) {
                root.flush();
            }
            Optional<Entry> entry = entries.take(untilIdle == null ? FOREVER : untilIdle);
            if (entry.isEmpty()) {
                return;
            }
            root.writeEntry(format.line(entry.get()), output.separator());
        }
    }

    private CommandLine.ParameterException usage(String message) {
        return new CommandLine.ParameterException(spec.commandLine(), message);
    }
}
