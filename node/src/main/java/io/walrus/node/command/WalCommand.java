package io.walrus.node.command;

import io.walrus.node.storage.StoredStream;
import io.walrus.wal.tool.WalTool;
import io.walrus.wal.tool.WalTool.StreamWords;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Unmatched;

/**
 * {@code walrus wal}: looks at a log's directory without changing it; the words after it are the
 * tool's own. A node's log is shown as topics and their segments.
 */
@Command(
        name = "wal",
        description = "Verify, dump or summarize a log directory without changing it.",
        customSynopsis =
                "walrus wal (verify|dump|stats) DIR [options] (run 'walrus wal' to list the"
                        + " options)")
final class WalCommand implements Callable<Integer> {

    @Unmatched private final List<String> words = new ArrayList<>();

    private final PrintStream out;
    private final PrintStream err;

    WalCommand(PrintStream out, PrintStream err) {
        this.out = out;
        this.err = err;
    }

    @Override
    public Integer call() {
        // The other commands call this option -o and --output.
        words.replaceAll(word -> word.matches("-o|--output") ? "--format" : word);
        return WalTool.run(words.toArray(String[]::new), out, err, WalCommand::wordsFor);
    }

    /** The log of an application has streams of other names, which are its topics. */
    private static StreamWords wordsFor(String stream) {
        return StoredStream.named(stream)
                .map(WalCommand::wordsFor)
                .orElseGet(() -> StreamWords.plain(stream));
    }

    private static StreamWords wordsFor(StoredStream known) {
        return new StreamWords(
                known.topic().name(),
                known.segment().map(segment -> "" + segment.number()).orElse("cursor"),
                known::payloadIn,
                known.isPacked() ? Optional.of(StoredStream::entriesIn) : Optional.empty(),
                known.segment().isPresent() && !known.isPacked()
                        ? Optional.of(StoredStream::expanded)
                        : Optional.empty());
    }
}
