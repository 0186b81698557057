package io.walrus.cli.transfer;

import io.walrus.cli.command.ServerCommand;
import io.walrus.cli.command.WalrusCommand;
import io.walrus.cli.connection.CompressOption;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicPartitions;
import io.walrus.cli.input.InputOptions;
import io.walrus.cli.input.LineSource;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.ShutdownHook;
import io.walrus.cli.retention.DelayWarning;
import io.walrus.protocol.Command;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.UUID;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus topic import TOPIC FILE}: appends what {@code topic export} has written. */
@CommandLine.Command(
        name = "import",
        description = "Append the entries from a file written by 'walrus topic export'.",
        footer = {
            "",
            "Each line must be a JSON object with a \"text\" or \"base64\" field. Imported"
                    + " entries get new offsets and a new append time, and keep their keys, headers, timestamps and partitions."
                    + " If an import is interrupted, run"
                    + " the same command again to resume; no entry is stored twice."
        })
public final class TopicImportCommand extends ServerCommand implements Runnable {

    private static final String STANDARD_INPUT = "-";

    /** Most file systems allow 255 bytes, and the temporary copy adds {@code .new}. */
    private static final int FILE_NAME_BYTES_MAX = 251;

    @Parameters(
            index = "0",
            paramLabel = "TOPIC",
            description =
                    "The name of the topic, which must exist. With a name such as orders@2, all entries go to that partition.")
    private String topic;

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description =
                    "The file to read, or - for standard input. It may be compressed with gzip.")
    private String file;

    @Option(
            names = "--progress",
            paramLabel = "PATH",
            description =
                    "The file in which to record the progress. Default:"
                            + " FILE.TOPIC.progress, or none for standard input and pipes.")
    private Path progress;

    @Option(
            names = "--encoding",
            paramLabel = "NAME",
            converter = InputOptions.CharsetConverter.class,
            description =
                    "The file's encoding, such as windows-1252. UTF-8, UTF-16 and UTF-32 are detected automatically.")
    private Charset encoding;

    @Option(
            names = "--repartition",
            description =
                    "Choose each entry's partition by its key, instead of keeping the partition that it had."
                            + " Use this if the topic has a different number of partitions.")
    private boolean repartitions;

    @Option(
            names = "--keep-growth",
            description =
                    "Add partitions at the points where the exported topic gained them, so that reads by key"
                            + " find whole histories. Use this with a new topic that has one partition.")
    private boolean keepsGrowth;

    @Mixin private CompressOption compress;

    @Override
    public void run() {
        String name = WalrusCommand.topicOrPartition(commandLine(), topic);
        boolean isPartition = TopicPartitions.numberIn(name) != null;
        if (keepsGrowth && isPartition) {
            throw CliFailure.misused(
                    "--keep-growth needs a whole topic, but %s is a partition; omit the number"
                            .formatted(name));
        }
        boolean isStandardInput = file.equals(STANDARD_INPUT);
        if (!isStandardInput) {
            file = root().file(commandLine(), file).toString();
        }
        String source = isStandardInput ? "standard input" : file;
        boolean isKept = !isStandardInput && Files.isRegularFile(Path.of(file));
        Path kept = progress == null && isKept ? defaultProgress(name) : progress;
        try (InputStream in =
                        isStandardInput
                                ? ImportInput.ofStandardInput(root().streams().in(), encoding)
                                : ImportInput.ofFile(Path.of(file), encoding);
                ServerConnection connection = connect(name)) {
            TopicPartitions partitions = TopicPartitions.of(connection, name);
            TopicImport run =
                    new TopicImport(
                            connection,
                            partitions,
                            new TopicImport.Placement(repartitions || isPartition, keepsGrowth),
                            source,
                            kept,
                            new DelayWarning(name, partitions.state(), root()::note),
                            root()::note);
            var atSignal = new ShutdownHook(() -> root().note(run.account()), 0);
            try {
                run.readAll(LineSource.ofEntries(in));
            } finally {
                atSignal.close();
            }
            root().note(run.account());
        } catch (NoSuchFileException missing) {
            throw CliFailure.misused("no such file: " + missing.getFile());
        } catch (IOException failure) {
            throw CliFailure.refused("cannot read " + source + ": " + failure.getMessage());
        }
    }

    /** A name that would be too long is replaced by one that is derived from it. */
    private Path defaultProgress(String topicName) {
        Path plain = Path.of(file + "." + topicName + ".progress");
        byte[] name = plain.getFileName().toString().getBytes(StandardCharsets.UTF_8);
        return name.length <= FILE_NAME_BYTES_MAX
                ? plain
                : plain.resolveSibling(UUID.nameUUIDFromBytes(name) + ".progress");
    }

    /** Opens a connection that can send the largest entries that the server accepts. */
    private ServerConnection connect(String name) {
        ServerConnection shared = connect();
        // A missing topic or server is reported at once.
        shared.call(new Command.State(name));
        return shared.resending(shared.askFrameLimit(), compress);
    }
}
