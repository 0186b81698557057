package io.walrus.cli;

import io.walrus.protocol.Command;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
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
        description = "Append the entries from a file written by 'walrus topic export'.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Each line must be a JSON object with a \"text\" or \"base64\" field. Imported"
                    + " entries get new places and the current time. If an import is interrupted, run"
                    + " the same command again to resume; no entry is stored twice."
        })
final class TopicImportCommand implements Runnable {

    private static final String STANDARD_INPUT = "-";

    @ParentCommand private TopicCommand group;
    @Spec private CommandSpec spec;
    @Mixin private ServerOptions server;

    @Parameters(
            index = "0",
            paramLabel = "TOPIC",
            description = "The name of the topic, which must exist.")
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

    @Override
    public void run() {
        String name = WalrusCommand.topic(spec.commandLine(), topic);
        boolean isStandardInput = file.equals(STANDARD_INPUT);
        String source = isStandardInput ? "standard input" : file;
        boolean isKept = !isStandardInput && Files.isRegularFile(Path.of(file));
        Path kept =
                progress == null && isKept ? Path.of(file + "." + name + ".progress") : progress;
        try (InputStream in =
                        isStandardInput
                                ? ImportInput.ofStandardInput(group.root().streams().in(), encoding)
                                : ImportInput.ofFile(Path.of(file), encoding);
                ServerConnection connection = connect(name)) {

            TopicImport run =
                    new TopicImport(
                            new NumberedAppends(new RetryingCalls(connection), name),
                            connection.frameLimit(),
                            name,
                            source,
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
                    ExitCode.REFUSED, "cannot read " + source + ": " + failure.getMessage());
        }
    }

    /** Opens a connection that can send the largest entries that the server accepts. */
    private ServerConnection connect(String name) {
        ServerConnection shared = group.root().connect(spec.commandLine(), server);
        // A missing topic or server is reported at once.
        shared.call(new Command.State(name));
        return shared.withLimit(FrameLimit.of(shared.ask(new Command.Hello())));
    }
}
