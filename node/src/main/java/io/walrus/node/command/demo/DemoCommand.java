package io.walrus.node.command.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.commons.io.FileUtils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code walrus demo}: the main job end to end, on real files, with a hard kill in the middle. */
@Command(
        name = "demo",
        description = {
            "Stream files through a three-node cluster and check that they survive a crash.",
            "Halfway through, the demo kills the leader and deletes its data.",
            "It starts its own nodes, on free ports and in a temporary directory."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
public final class DemoCommand implements Callable<Integer> {

    @Parameters(
            paramLabel = "FILE",
            arity = "0..*",
            description = "Files to stream (default: the text files under the current directory).")
    private List<Path> files;

    @Option(names = "--keep", description = "Keep the temporary directory and print its path.")
    private boolean keep;

    private final PrintStream out;
    private final PrintStream err;
    private final boolean terminal;

    /** Guarded by this object's lock, because a signal cleans up on another thread. */
    private boolean isCleanedUp;

    /**
     * @param out takes the report
     * @param err takes progress and errors
     * @param terminal whether {@code err} is a person's terminal
     */
    public DemoCommand(PrintStream out, PrintStream err, boolean terminal) {
        this.out = out;
        this.err = err;
        this.terminal = terminal;
    }

    @Override
    public Integer call() throws IOException {
        DemoSource source;
        try {
            source =
                    DemoSource.read(
                            files == null || files.isEmpty()
                                    ? DemoFiles.textBelow(Path.of(""))
                                    : DemoFiles.named(files));
        } catch (IOException unreadable) {
            err.println("walrus demo: " + unreadable.getMessage());
            return 2;
        }
        if (source.entries().isEmpty()) {
            err.println("walrus demo: no text to stream; specify a FILE that is not empty");
            return 2;
        }
        if (source.entries().size() < DemoSource.ENTRIES_MIN) {
            err.println(
                    "walrus demo: %d lines are too few to kill a node halfway through; specify a FILE with at least %d lines"
                            .formatted(source.entries().size(), DemoSource.ENTRIES_MIN));
            return 2;
        }
        Path home = Files.createTempDirectory("walrus-demo-");
        var nodes = new DemoNodes(home);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> cleanUp(nodes, home), "walrus-stop"));
        try {
            return play(source, nodes);
        } finally {
            cleanUp(nodes, home);
        }
    }

    private int play(DemoSource source, DemoNodes nodes) {
        try (var progress = new DemoProgress(err, terminal);
                var run = new DemoRun(source, nodes, progress)) {
            DemoReport report = run.play();
            progress.ends();
            out.print(report.text());
            out.flush();
            return report.isByteForByte() ? 0 : 1;
        } catch (IOException failed) {
            err.println("walrus demo: FAILED: " + failed.getMessage());
            return 1;
        }
    }

    private synchronized void cleanUp(DemoNodes nodes, Path home) {
        if (isCleanedUp) {
            return;
        }
        isCleanedUp = true;
        nodes.close();
        if (keep) {
            err.println("demo: kept " + home);
            return;
        }
        try {
            FileUtils.deleteDirectory(home.toFile());
        } catch (IOException failed) {
            err.println("walrus demo: cannot remove " + home + ": " + failed.getMessage());
        }
    }
}
