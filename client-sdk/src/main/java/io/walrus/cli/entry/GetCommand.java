package io.walrus.cli.entry;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.cli.command.OutputOptions;
import io.walrus.cli.command.PartitionOption;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.Limits;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.EntryLine;
import io.walrus.client.Place;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Partition;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;
import io.walrus.protocol.StoredRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus get TOPIC}: takes entries and prints each with a newline. */
@CommandLine.Command(
        name = "get",
        description = "Consume the next entries of a topic, advancing its shared cursor.")
public final class GetCommand extends ServerCommand implements Runnable {

    private static final int PIPELINED_MAX = 64;
    private static final int RECORD_BYTES_MAX = 1 << 20;
    private static final int WAIT_MILLIS_MAX = 5_000;
    private static final long POLL_MILLIS_MIN = 10;
    private static final long POLL_MILLIS_MAX = 500;
    private static final long RETRY_MILLIS = 100;

    @Mixin private OutputOptions output;
    @Mixin private PartitionOption partition;

    @Parameters(paramLabel = "TOPIC", description = TOPIC_OR_PARTITION)
    private String topic;

    @Option(
            names = "-n",
            paramLabel = "N",
            description =
                    "Maximum number of entries to read. Default: 1, or unlimited with --follow.")
    private Long count;

    @Mixin private FollowOptions follow;

    /** The partition that is asked first for records, so that none of them starves. */
    private int turn;

    private GetRetries retries;
    private long printed;
    private boolean serverCanWait;
    private long idleMillis;
    private long pollMillis;

    @Override
    public void run() {
        String name = partition.select(commandLine(), topic);
        output.check(commandLine());
        long wanted = wanted();
        ServerConnection connection = connect();
        turn = ThreadLocalRandom.current().nextInt(Partition.COUNT_MAX);
        serverCanWait = true;
        idleMillis = 0;
        pollMillis = POLL_MILLIS_MIN;
        printed = 0;
        retries = new GetRetries(warning -> root().note("warning: " + warning), System::nanoTime);
        int batch = follow.isOn ? 1 : PIPELINED_MAX;
        while (printed < wanted) {
            int asked = (int) Math.min(batch, wanted - printed);
            long before = printed;
            boolean isAnswered = tryToTake(connection, name, asked);
            long taken = printed - before;
            if (taken > 0) {
                idleMillis = 0;
                pollMillis = POLL_MILLIS_MIN;
            }
            if (!isAnswered) {
                batch = 1;
                connection.pause(RETRY_MILLIS);
            } else if (taken == asked) {
                batch = Math.min(PIPELINED_MAX, 2 * batch);
            } else if (!follow.isOn || !waitForMore(connection, name)) {
                root().note(nothingMore(name, printed));
                break;
            } else {
                batch = 1;
            }
        }
        retries.failIfReplyWasLost();
    }

    public static String nothingMore(String topic, long printed) {
        return "EMPTY: "
                + topic
                + " has no more entries"
                + (printed == 0 ? "" : " (read " + printed + ")");
    }

    private long wanted() {
        Limits.checkIfGiven(commandLine(), "-n", count, 1, Long.MAX_VALUE);
        follow.check(commandLine());
        return count != null ? count : follow.isOn ? Long.MAX_VALUE : 1;
    }

    /** Returns false after a failure that does not end the command. */
    private boolean tryToTake(ServerConnection connection, String name, int asked) {
        try {
            if (output.needsRecords()) {
                takeRecords(connection, name, asked);
            } else {
                take(connection, name, asked);
            }
            return true;
        } catch (CliFailure failure) {
            if (!follow.isOn || !retries.allowsRetry(failure)) {
                throw failure;
            }
            return false;
        }
    }

    /**
     * Prints what came even if a later request of the same batch failed: it is consumed, and would
     * be lost.
     */
    private void take(ServerConnection connection, String name, int asked) {
        List<Future<Reply>> replies = new ArrayList<>(asked);
        for (int i = 0; i < asked; i++) {
            replies.add(connection.client().send(new Command.Get(name)));
        }
        CliFailure failure = null;
        for (Future<Reply> future : replies) {
            try {
                Reply reply = retries.await(future);
                if (reply instanceof Reply.OkPayload entry) {
                    output.print(root(), entry.payload());
                    printed++;
                }
            } catch (CliFailure failed) {
                // A retry must not hide a later failure that is permanent.
                if (failure == null || (follow.isOn && retries.isTransient(failure))) {
                    failure = failed;
                }
            }
        }
        root().flush();
        if (failure != null) {
            throw failure;
        }
    }

    /** Takes from the partitions in turn, until there are enough entries or all are empty. */
    private void takeRecords(ServerConnection connection, String name, int asked) {
        List<String> names = TopicPartitions.of(connection, name).names();
        int taken = 0;
        for (int empty = 0; taken < asked && empty < names.size(); ) {
            turn = (turn + 1) % names.size();
            String next = names.get(turn);
            var get = new RecordCommand.Get(next, asked - taken, RECORD_BYTES_MAX);
            Reply reply = retries.await(connection.client().send(get));
            if (!(reply instanceof Reply.Batch batch) || batch.entries().isEmpty()) {
                empty++;
                continue;
            }
            long offset = batch.nextOffset() - batch.entries().size();
            for (Buffer entry : batch.entries()) {
                output.print(
                        root(),
                        EntryLine.of(
                                new Place(batch.nextSegment(), offset++),
                                StoredRecord.decode(entry),
                                TopicPartitions.numberIn(next)));
            }
            root().flush();
            taken += batch.entries().size();
            printed += batch.entries().size();
            empty = 0;
        }
    }

    /**
     * Lets the server wait if it can, else pauses, a little longer each time; false when it was
     * idle for too long.
     */
    private boolean waitForMore(ServerConnection connection, String name) {
        long leftMillis =
                follow.untilIdle == null
                        ? Long.MAX_VALUE
                        : follow.untilIdle.toMillis() - idleMillis;
        if (leftMillis <= 0) {
            return false;
        }
        if (serverCanWait) {
            int waitMillis = (int) Math.min(WAIT_MILLIS_MAX, leftMillis);
            var wait = new Command.Wait(name, 0, 0, waitMillis);
            Reply reply = connection.retry(() -> connection.client().send(wait));
            if (!(reply instanceof Reply.Err err)) {
                idleMillis += reply instanceof Reply.Empty ? waitMillis : 0;
                return true;
            }
            if (Partition.countInRefusal(err.code(), err.message()).isPresent()) {
                // The topic gained partitions during the wait; the next one covers them.
                return true;
            }
            if (!isWaitMissing(err.code())) {
                throw ServerConnection.refused(err);
            }
            serverCanWait = false;
        }
        long pauseMillis = Math.min(pollMillis, leftMillis);
        connection.pause(pauseMillis);
        idleMillis += pauseMillis;
        pollMillis = Math.min(POLL_MILLIS_MAX, pollMillis * 2);
        return true;
    }

    private static boolean isWaitMissing(ErrorCode code) {
        return code == ErrorCode.UNSUPPORTED
                || code == ErrorCode.NO_COMMAND
                || code == ErrorCode.UNRECOGNISED;
    }
}
