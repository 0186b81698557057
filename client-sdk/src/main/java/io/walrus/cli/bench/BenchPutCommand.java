package io.walrus.cli.bench;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.connection.TopicStates;
import io.walrus.cli.input.Limits;
import io.walrus.cli.load.LoadOptions;
import io.walrus.cli.load.ReadBack;
import io.walrus.client.Place;
import io.walrus.internal.RightsProbe;
import io.walrus.protocol.Command;
import io.walrus.protocol.CommandWriter;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.Partition;
import io.walrus.protocol.Reply;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus bench put TOPIC}. */
@CommandLine.Command(
        name = "put",
        description = "Measure how fast entries are appended to a topic.",
        footer = {"", "The exit code is 1 if a request fails or --verify finds a problem."})
final class BenchPutCommand extends ServerCommand implements Callable<Integer> {

    private static final int VERIFIED_BYTES_MIN = 20;

    @Mixin private BenchOptions bench;

    @Parameters(
            paramLabel = "TOPIC",
            description =
                    "The topic to write to, which is created if necessary. Avoid topics that hold real data.")
    private String topic;

    @Option(
            names = "--size",
            paramLabel = "BYTES",
            defaultValue = "1024",
            description = "Size of each entry. Default: 1024.")
    private int size;

    @Option(
            names = "--verify",
            description =
                    "Read the entries back, and check that no acknowledged entry is lost, duplicated or out of order.")
    private boolean isVerified;

    @Override
    public Integer call() {
        CommandLine command = commandLine();
        Limits.check(
                command,
                isVerified ? "--size with --verify" : "--size",
                size,
                isVerified ? VERIFIED_BYTES_MIN : 0,
                FrameParser.FRAME_BYTES_MAX);
        LoadOptions load = bench.load(command, topic, size, 1, isVerified);
        ServerConnection connection = connect();
        create(connection, Partition.of(load.topic()));
        Map<String, Place> starts = new LinkedHashMap<>();
        if (isVerified) {
            TopicStates.pipelined(
                    TopicPartitions.of(connection, load.topic()).names(),
                    connection.client()::end,
                    starts::put);
        }
        try (BenchRun run = new BenchRun(root(), clientOptions(), load, "put")) {
            BenchReport report = new BenchReport("puts", run.measure(), load);
            if (isVerified && run.load().isStopped()) {
                root().note("Skipping verification because the benchmark was interrupted.");
            } else if (isVerified) {
                root().note(
                                starts.size() == 1
                                        ? "Verifying the entries, starting at "
                                                + starts.get(load.topic())
                                        : "Verifying the entries of "
                                                + starts.size()
                                                + " partitions");
                report.add(
                        "read back",
                        ServerConnection.await(
                                ReadBack.run(connection.client(), starts, run.load().account())));
            }
            root().writeLine(report.text(bench.format(), root().streams().outShowsBlocks()));
            return report.exitCode(root());
        }
    }

    /** Creates the topic only if the benchmark can then use it. */
    private void create(ServerConnection connection, Partition target) {
        String name = target.topic();
        if (connection.ask(new Command.State(name)) instanceof Reply.Err missing) {
            if (target.index() > 0) {
                throw ServerConnection.refused(missing);
            }
            requireRight(connection, RightsProbe.toWrite(name), "write to " + name);
            if (isVerified) {
                requireRight(connection, RightsProbe.toRead(name), "read " + name);
            }
            int frameBytesMax =
                    Math.min(FrameParser.FRAME_BYTES_MAX, connection.askFrameLimit().bytesMax());
            long headerBytes = CommandWriter.bodyBytesMax(new Command.Put(name, Buffer.buffer()));
            Limits.check(commandLine(), "--size", size, 0, frameBytesMax - headerBytes);
        }
        connection.call(new Command.Register(name));
    }

    private static void requireRight(ServerConnection connection, Command probe, String action) {
        if (connection.ask(probe) instanceof Reply.Err err && RightsProbe.isForbidden(err)) {
            throw ServerConnection.refused(
                    new Reply.Err(
                            err.code(), "the benchmark cannot " + action + ": " + err.message()));
        }
    }
}
