package io.walrus.cli;

import io.walrus.protocol.Command;
import java.io.BufferedInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import picocli.CommandLine;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.ParentCommand;
import picocli.CommandLine.Spec;

/** {@code walrus topic import TOPIC FILE}: appends what {@code topic export} has written. */
@CommandLine.Command(
        name = "import",
        description = "Append the entries of a file that 'topic export' has written.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Each line is an object with \"text\" or \"base64\". The entries get new places, and the time of"
                    + " the import: their old ones stay in the file. An import that was interrupted goes on when"
                    + " the same command is given again, and stores nothing twice."
        })
final class TopicImportCommand implements Runnable {

    private static final String STANDARD_INPUT = "-";
    private static final int GZIP_FIRST = 0x1f;
    private static final int GZIP_SECOND = 0x8b;

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic, which exists.")
    private String topic;

    @Parameters(
            index = "1",
            paramLabel = "FILE",
            description = "The file, compressed by gzip or not; - for standard input.")
    private String file;

    @Option(
            names = "--progress",
            paramLabel = "F",
            description =
                    "Keep in this file how far the import has come. Default: FILE.TOPIC.progress; none for"
                            + " standard input and pipes.")
    private Path progress;

    @Override
    public void run() {
        String name = WalrusCommand.topic(spec.commandLine(), topic);
        boolean isStandardInput = file.equals(STANDARD_INPUT);
        boolean isKept = !isStandardInput && Files.isRegularFile(Path.of(file));
        Path kept =
                progress == null && isKept ? Path.of(file + "." + name + ".progress") : progress;
        try (InputStream in =
                unzipped(
                        isStandardInput
                                ? unclosed(group.root().streams().in())
                                : Files.newInputStream(Path.of(file)))) {
            ServerConnection connection = group.root().connect(spec.commandLine(), server);
            // A missing topic or server is told at once.
            connection.call(new Command.State(name));
            TopicImport run =
                    new TopicImport(
                            new NumberedAppends(new RetryingCalls(connection), name),
                            name,
                            isStandardInput ? "standard input" : file,
                            kept);
            var atSignal = new ShutdownHook(() -> group.root().note(run.account()), 0);
            try {
                run.readAll(LineSource.ofEntries(in));
            } finally {
                atSignal.close();
            }
            group.root().note(run.account());
        } catch (NoSuchFileException missing) {
            throw new CliFailure(ExitCode.USAGE, "no such file: " + missing.getFile());
        } catch (IOException failure) {
            throw new CliFailure(
                    ExitCode.REFUSED, "cannot read " + file + ": " + failure.getMessage());
        }
    }

    /** The prompt reads on from it. */
    private static InputStream unclosed(InputStream in) {
        return new FilterInputStream(in) {
            @Override
            public void close() {
                // left to the process
            }
        };
    }

    private static InputStream unzipped(InputStream in) throws IOException {
        InputStream buffered = new BufferedInputStream(in, 64 << 10);
        buffered.mark(2);
        boolean isZipped = buffered.read() == GZIP_FIRST && buffered.read() == GZIP_SECOND;
        buffered.reset();
        return isZipped ? new GZIPInputStream(buffered, 64 << 10) : buffered;
    }
}
