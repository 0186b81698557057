package io.walrus.cli.entry;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.command.OutputOptions;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.PlaceParser;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.EntryQueue;
import io.walrus.cli.connection.OpenTransaction;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicEnd;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.Limits;
import io.walrus.client.Entry;
import io.walrus.client.Place;
import io.walrus.client.TopicReader;
import io.walrus.client.TopicReaderOptions;
import io.walrus.protocol.Partitioner;
import io.walrus.report.TopicState;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus tail TOPIC}: shows entries and takes none. */
@CommandLine.Command(
        name = "tail",
        description =
                "Show a topic's last entries, or read from an offset or a time, without moving a cursor.",
        footer = {
            "",
            "The entries that a partitioned topic already has are shown in the order of their append times."
        })
public final class TailCommand extends ServerCommand implements Runnable {

    private static final long LAST = 10;
    private static final int RETRIES_MAX = 5;

    /** Some minutes: a server that restarts is waited for. */
    private static final int FOLLOWING_RETRIES_MAX = 1_500;

    /** The partitions that are merged share this buffer, within the limits for one read. */
    private static final int MERGED_BYTES_MAX = 8 << 20;

    private static final int READ_BYTES_MIN = 1 << 10;
    private static final int READ_BYTES_MAX = 256 << 10;

    @Mixin private OutputOptions output;
    @Mixin private PartitionOption partition;

    @Parameters(paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Option(
            names = "-n",
            paramLabel = "N",
            description =
                    "Show the last N entries (default: 10). With --from, stop after N entries instead.")
    private Long count;

    @Option(
            names = "--from",
            paramLabel = "POSITION",
            description =
                    "Where to start: beginning, end (requires --follow), offset:N, or a time."
                            + " A time can be relative (-90s, -1h30m), today, Unix time in seconds, or a date"
                            + " such as '2026-03-01 12:30' or 2026-03-01T12:30:00Z. Times without a zone are local.")
    private String from;

    @Option(
            names = "--offset",
            paramLabel = "N",
            description = "Start at this topic offset. It is the same as --from offset:N.")
    private Long topicOffset;

    @Option(
            names = "--record-key",
            paramLabel = "KEY",
            description =
                    "Show only the records with this key, and report the offset up to which its partition was read."
                            + " The nodes scan the whole partition, unless you pass --from or --offset.")
    private String recordKey;

    @Mixin private FollowOptions follow;

    @Override
    public void run() {
        String name = partition.select(commandLine(), topic);
        check();
        String start = topicOffset == null ? from : "offset:" + topicOffset;
        PlaceParser word = start == null ? null : PlaceParser.parse(commandLine(), "--from", start);
        if (word != null && word.isEnd() && !follow.isOn) {
            throw usageError(
                    "--from " + from + " requires --follow; omit --from to show the last entries");
        }
        ServerConnection connection = connect();
        // Asked first, so that a missing topic or server is reported at once and not retried.
        TopicPartitions partitions = TopicPartitions.of(connection, name);
        long wanted = word == null || count == null ? Long.MAX_VALUE : count;
        try {
            if (recordKey != null) {
                printKey(connection, partitions, word, wanted);
            } else if (partitions.isSeveral()) {
                printMerged(connection, partitions, word, wanted);
            } else {
                LastEntries shown =
                        word != null
                                ? new LastEntries(word.in(connection.client(), name), 0)
                                : LastEntries.find(
                                        connection,
                                        name,
                                        stable(
                                                connection,
                                                name,
                                                TopicEnd.ofEach(connection, partitions).get(name)),
                                        last());
                printStream(
                        connection,
                        partitions,
                        new TopicReaderOptions().setStart(shown.start()),
                        shown.count() - last(),
                        wanted);
            }
        } finally {
            root().flush();
        }
    }

    private void check() {
        output.check(commandLine());
        Limits.checkIfGiven(commandLine(), "-n", count, 1, Long.MAX_VALUE);
        follow.check(commandLine());
        if (topicOffset != null && from != null) {
            throw usageError("--offset cannot be combined with --from");
        }
        Limits.checkIfGiven(commandLine(), "--offset", topicOffset, 0, Long.MAX_VALUE);
    }

    /** Entries after the start of an open transaction cannot be counted yet. */
    private TopicEnd stable(ServerConnection connection, String name, TopicEnd end) {
        if (!end.state().hasMarkers()) {
            return end;
        }
        Place stable = connection.retry(() -> connection.client().stableEnd(name));
        if (!follow.isOn) {
            OpenTransaction.in(connection, name, end.state())
                    .ifPresent(open -> root().note(open.note()));
        }
        return new TopicEnd(stable, end.state());
    }

    private long last() {
        return count == null ? LAST : count;
    }

    private void printKey(
            ServerConnection connection,
            TopicPartitions partitions,
            PlaceParser word,
            long wanted) {
        Buffer key = Buffer.buffer(recordKey);
        String name = partitions.names().get(Partitioner.ofKey(key, partitions.count()));
        TopicState state = partitions.isSeveral() ? connection.state(name) : partitions.state();
        long start = word == null ? 0 : word.offsetIn(connection.client(), name, state);
        var records = new KeyTail(connection, name, key, start, root()::note);
        if (start == 0 && partitions.isSeveral()) {
            records.precedeWithFormerStays(partitions);
        }
        Consumer<Entry> printer = entry -> output.print(root(), entry, partitions.showsPartition());
        long left = wanted;
        if (word == null) {
            records.printLast(last(), printer);
        } else {
            left -= records.printFirst(wanted, printer);
        }
        if (follow.isOn) {
            records.follow(left, follow.untilIdle, printer, root()::flush);
        }
        root().flush();
        OpenTransaction.in(connection, name, state)
                .filter(open -> open.offset() == records.nextOffset())
                .ifPresent(open -> root().note(open.note()));
        root().note("read " + name + " up to offset " + records.nextOffset());
    }

    /** Prints what the partitions hold now, oldest first, and then follows them if asked to. */
    private void printMerged(
            ServerConnection connection,
            TopicPartitions partitions,
            PlaceParser word,
            long wanted) {
        if (word != null) {
            word.checkAppliesTo(partitions);
        }
        var starts = new HashMap<Integer, Place>();
        var ends = new HashMap<Integer, Place>();
        long candidates = 0;
        for (Map.Entry<String, TopicEnd> each :
                TopicEnd.ofEach(connection, partitions).entrySet()) {
            TopicEnd end = stable(connection, each.getKey(), each.getValue());
            Place start;
            if (word == null) {
                LastEntries found = LastEntries.find(connection, each.getKey(), end, last());
                start = found.start();
                candidates += found.count();
            } else {
                start = word.isEnd() ? end.place() : word.in(connection.client(), each.getKey());
            }
            starts.put(starts.size(), start);
            ends.put(ends.size(), start.compareTo(end.place()) > 0 ? start : end.place());
        }
        // Any partition may hold all of the last N entries, so N were read from each.
        long surplus = word == null ? candidates - last() : 0;
        int readBytes =
                Math.max(READ_BYTES_MIN, Math.min(READ_BYTES_MAX, MERGED_BYTES_MAX / ends.size()));
        var stored =
                new TopicReaderOptions().setStarts(starts).setEnds(ends).setReadBytesMax(readBytes);
        long left = wanted - printStream(connection, partitions, stored, surplus, wanted);
        if (follow.isOn && left > 0) {
            printStream(connection, partitions, new TopicReaderOptions().setStarts(ends), 0, left);
        }
    }

    /** Skips some entries, prints the next ones, and returns how many it has printed. */
    private long printStream(
            ServerConnection connection,
            TopicPartitions partitions,
            TopicReaderOptions start,
            long skipped,
            long wanted) {
        TopicReader reader =
                connection
                        .client()
                        .reader(
                                partitions.name(),
                                start.setTopicId(partitions.state().topicId())
                                        .setEndingAtEnd(!follow.isOn)
                                        .setRetriesMax(
                                                follow.isOn ? FOLLOWING_RETRIES_MAX : RETRIES_MAX));
        reader.missedHandler(
                missed ->
                        root().note(
                                        "%,d entries were removed by the topic's retention rule or given up; resuming after them"
                                                .formatted(missed)));
        boolean mayIdle = follow.untilIdle != null && start.getEnds().isEmpty();
        long printed = 0;
        try (EntryQueue entries = new EntryQueue(reader)) {
            for (long read = 0; printed < wanted; read++) {
                if (entries.isEmpty()) {
                    root().flush();
                }
                Optional<Entry> entry = mayIdle ? entries.take(follow.untilIdle) : entries.take();
                if (entry.isEmpty()) {
                    break;
                }
                if (read >= skipped) {
                    output.print(
                            root(),
                            entry.get(),
                            partitions.showsPartition() || entry.get().partition() > 0);
                    printed++;
                }
            }
        }
        return printed;
    }
}
