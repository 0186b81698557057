package io.walrus.cli.entry;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.command.OutputOptions;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryField;
import io.walrus.cli.output.EntryLine;
import io.walrus.client.Entry;
import io.walrus.client.TableView;
import io.walrus.client.TableViewOptions;
import io.walrus.client.WalrusClientException;
import io.walrus.protocol.StoredRecord;
import io.walrus.protocol.TopicRecord;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code walrus table TOPIC [KEY]}: prints a {@link TableView}. */
@CommandLine.Command(
        name = "table",
        description = "Show the latest value of each key of a topic, or of one key.",
        footer = {
            "",
            "Each line has a key, a tab and the value, in the order of the keys. With KEY, only the value is"
                    + " printed. Binary data in a key is written as \\xHH. With --follow, a deleted key is"
                    + " printed without a tab and a value."
        })
@SuppressWarnings("NullAway.Init") // picocli sets the fields.
public final class TableCommand extends ServerCommand implements Runnable {

    /** The view is paused while this many changes wait to be printed. */
    private static final int CHANGES_MAX = 64;

    @Mixin private OutputOptions output;
    @Mixin private PartitionOption partition;

    @Parameters(index = "0", paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Parameters(
            index = "1",
            arity = "0..1",
            paramLabel = "KEY",
            description = "Show only this key. Write binary data as \\xHH.")
    private @Nullable String typedKey;

    @Mixin private FollowOptions follow;

    private record Arrival(TableView.@Nullable Change change, @Nullable Throwable failure) {}

    private boolean showsPartition;

    @Override
    public void run() {
        CommandLine command = commandLine();
        String name = partition.select(command, topic);
        output.check(command);
        follow.check(commandLine());
        var options = new TableViewOptions().setBytesMax(Runtime.getRuntime().maxMemory() / 2);
        if (typedKey != null) {
            options.setKeyFilter(EntryField.parseKey(typedKey)::equals);
        }
        ServerConnection connection = connect();
        // Asked first, so that a missing topic or server is reported at once and not retried.
        showsPartition = TopicPartitions.of(connection, name).showsPartition();
        TableView table =
                ServerConnection.await(
                        connection
                                .client()
                                .table(name, options)
                                .recover(failure -> Future.failedFuture(reworded(failure))));
        try {
            print(table, name);
        } catch (IllegalStateException ended) {
            throw ended.getCause() == null
                    ? ended
                    : CliFailure.causedBy(reworded(ended.getCause()));
        } finally {
            table.close();
            root().flush();
        }
    }

    private void print(TableView table, String name) {
        BlockingQueue<Arrival> arrivals = new LinkedBlockingQueue<>();
        table.pause().exceptionHandler(failure -> arrivals.add(new Arrival(null, failure)));
        if (follow.isOn) {
            table.changeHandler(
                    change -> {
                        // Pausing first lets the other thread resume after it takes this change.
                        if (arrivals.size() >= CHANGES_MAX) {
                            table.pause();
                        }
                        arrivals.add(new Arrival(change, null));
                    });
        }
        List<byte[]> keys =
                table.asMap().keySet().stream()
                        .map(Buffer::getBytes)
                        .sorted(Arrays::compareUnsigned)
                        .toList();
        for (byte[] key : keys) {
            Entry entry = table.entry(Buffer.buffer(key));
            if (entry != null) {
                print(entry, entry.stored());
            }
        }
        if (keys.isEmpty() && !follow.isOn) {
            root().note(
                            typedKey == null
                                    ? "EMPTY: %s has no record with a key and a value"
                                            .formatted(name)
                                    : "EMPTY: %s has no value for the key '%s'"
                                            .formatted(name, typedKey));
        }
        if (follow.isOn) {
            follow(table, arrivals);
        }
    }

    private void follow(TableView table, BlockingQueue<Arrival> arrivals) {
        long idleMillis = follow.untilIdle == null ? Long.MAX_VALUE : follow.untilIdle.toMillis();
        while (true) {
            if (arrivals.isEmpty()) {
                root().flush();
                table.resume();
            }
            Arrival next;
            try {
                next = arrivals.poll(idleMillis, TimeUnit.MILLISECONDS);
            } catch (InterruptedException interrupted) {
                throw CliFailure.interrupted();
            }
            if (next == null) {
                return;
            }
            if (next.failure() != null) {
                throw CliFailure.causedBy(reworded(next.failure()));
            }
            print(Objects.requireNonNull(next.change()));
        }
    }

    private void print(TableView.Change change) {
        if (change.entry() != null) {
            print(change.entry(), change.entry().stored());
            return;
        }
        // The topic has no tombstone to show, so the line has the place of the removed record.
        TopicRecord tombstone = TopicRecord.of(null).withKey(change.key());
        print(
                Objects.requireNonNull(change.previous()),
                new StoredRecord(TopicRecord.NO_TIME, StoredRecord.NO_OFFSET, tombstone));
    }

    private void print(Entry at, StoredRecord stored) {
        Integer number = showsPartition || at.partition() > 0 ? at.partition() : null;
        EntryLine line = EntryLine.of(at.place(), stored, number);
        output.printRow(root(), line, typedKey == null);
    }

    /** The client's message about its memory names Java options. */
    private static Throwable reworded(Throwable failure) {
        if (failure instanceof WalrusClientException known
                && known.kind() == WalrusClientException.Kind.INVALID) {
            return WalrusClientException.notSent(
                    known.kind(),
                    known.protocolMessage()
                            .replace(
                                    "raise bytesMax, or set a key filter",
                                    "name a KEY or a partition, or allow more memory, as in JDK_JAVA_OPTIONS=-Xmx8g"),
                    known);
        }
        return failure;
    }
}
