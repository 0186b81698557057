package io.walrus.wal.tool;

import io.walrus.wal.Entry;
import io.walrus.wal.WalException;
import io.walrus.wal.disk.Disk;
import io.walrus.wal.disk.RealDisk;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Runs the {@code walrus wal} commands {@code verify}, {@code dump} and {@code stats} on a log
 * directory.
 *
 * <p>The tool never writes, locks or repairs files. You can run it on a log that is in use,
 * although the output may miss concurrent changes. It blocks until it has finished reading. It
 * needs enough memory for the largest entry and for the data that exists only in the journal.
 *
 * <p>These commands show the log as it would be after opening it. They include entries that are
 * only in the journal, and omit a partially written last frame. Lines that start with {@code note}
 * report harmless findings, such as that partial frame. If a topic was never synced, damage to its
 * last frame looks the same and is also reported as a note.
 *
 * <p>{@code dump --format json} prints one object per line, with {@code topic}, {@code offset},
 * {@code timestamp}, {@code bytes} and {@code text}. If the payload is not UTF-8, {@code base64}
 * replaces {@code text}.
 *
 * <p>A node adds a header of 1 or 17 bytes to each payload, which {@code dump} omits but {@code
 * stats} and {@code verify} count. Each finding of damage is printed on a line that starts with
 * {@code DAMAGED}, with the file and byte position.
 */
public final class WalTool {

    /** The exit code when the command succeeded and found no damage. */
    public static final int FINE = 0;

    /** The exit code when the disk failed, or a running log changed too much to be read. */
    public static final int FAILED = 1;

    /**
     * The exit code when the arguments are invalid, the directory is not a log, its format is too
     * new, or the topic does not exist.
     */
    public static final int MISUSED = 2;

    /**
     * The exit code when the log is damaged. The output gives the file and position of each
     * finding.
     */
    public static final int DAMAGED = 8;

    /**
     * Describes how the tool displays a stream, which is a topic as the log stores it. This is
     * useful if your program encodes information in topic names or adds a header to each payload.
     *
     * @param topic the topic name to display
     * @param part the part of that topic that the stream holds, or an empty string if it holds the
     *     whole topic
     * @param payload extracts the user's data from a stored payload. It must not throw, and must
     *     return a payload that it does not recognize unchanged.
     * @param blocks set if the stream stores blocks of your entries, for example to compress them.
     *     It returns the entries in a block, which {@code dump} and {@code stats} then show
     *     instead.
     * @param batch converts the entries of one append to those that {@code dump} and {@code stats}
     *     show. It must not throw.
     */
    public record StreamWords(
            String topic,
            String part,
            UnaryOperator<ByteBuffer> payload,
            Optional<Function<ByteBuffer, List<Entry>>> blocks,
            Optional<UnaryOperator<List<Entry>>> batch) {

        /** Creates the description of a stream whose appends need no conversion. */
        public StreamWords(
                String topic,
                String part,
                UnaryOperator<ByteBuffer> payload,
                Optional<Function<ByteBuffer, List<Entry>>> blocks) {
            this(topic, part, payload, blocks, Optional.empty());
        }

        /** Creates the description of a stream that does not store blocks. */
        public StreamWords(String topic, String part, UnaryOperator<ByteBuffer> payload) {
            this(topic, part, payload, Optional.empty());
        }

        /** Returns a description that displays a stream's name and payloads as they are stored. */
        public static StreamWords plain(String name) {
            return new StreamWords(name, "", UnaryOperator.identity());
        }

        /** Returns whether the name selects this stream, either by its topic or by its part. */
        boolean answerTo(String name) {
            return topic.equals(name) || toString().equals(name);
        }

        /** Returns the display name of the stream, such as {@code orders} or {@code orders/2}. */
        @Override
        public String toString() {
            return part.isEmpty() ? topic : topic + "/" + part;
        }
    }

    private WalTool() {}

    /**
     * Runs one command.
     *
     * @param args the command, followed by the directory and any options. {@code --help} prints the
     *     usage.
     * @param out receives the results, including the findings of {@code verify}
     * @param err receives error messages, and the findings of {@code dump} and {@code stats}
     * @return the exit code: {@link #FINE}, {@link #FAILED}, {@link #MISUSED} or {@link #DAMAGED}
     */
    public static int run(String[] args, PrintStream out, PrintStream err) {
        return run(args, out, err, StreamWords::plain);
    }

    /**
     * Runs one command like {@link #run(String[], PrintStream, PrintStream)}, but lets you control
     * how topic names and payloads are displayed.
     *
     * @param words maps the name of a topic in the log to the way it is displayed
     */
    public static int run(
            String[] args, PrintStream out, PrintStream err, Function<String, StreamWords> words) {
        return run(args, out, err, words, new RealDisk());
    }

    static int run(
            String[] args,
            PrintStream out,
            PrintStream err,
            Function<String, StreamWords> words,
            Disk disk) {
        if (ToolArguments.wantHelp(args)) {
            out.print(ToolArguments.USAGE);
            return FINE;
        }
        try {
            ToolArguments arguments = ToolArguments.parse(args);
            return run(arguments, out, err, words, disk);
        } catch (ToolArguments.MisusedException misused) {
            err.println(misused.getMessage());
            err.print(ToolArguments.USAGE);
            return MISUSED;
        } catch (DirectoryCheck.NotThereException notThere) {
            err.println(notThere.getMessage());
            return MISUSED;
        } catch (IOException | WalException failed) {
            err.println("could not read the log: " + failed);
            return FAILED;
        }
    }

    private static int run(
            ToolArguments arguments,
            PrintStream out,
            PrintStream err,
            Function<String, StreamWords> words,
            Disk disk)
            throws IOException, DirectoryCheck.NotThereException {
        boolean verifying = arguments.verb() == ToolArguments.Verb.VERIFY;
        var findings = new Findings(arguments.dir(), verifying ? out : err);
        var directory = new DirectoryCheck(disk, arguments.dir(), findings);
        directory.format();
        try (RecoveredLog log =
                RecoveredLog.open(disk, arguments.dir(), directory.catalog(), findings)) {
            String only = verifying ? null : arguments.topic();
            List<Topic> topics = Topic.in(log.catalog(), words, only);
            if (topics.isEmpty() && only != null) {
                throw new DirectoryCheck.NotThereException(
                        "the log in %s has no topic named %s"
                                .formatted(arguments.dir(), EntryPrint.quoted(only)));
            }
            switch (arguments.verb()) {
                case VERIFY -> VerifyVerb.run(log, topics, findings, out);
                case DUMP -> new DumpVerb(arguments, out).run(log, topics, findings);
                case STATS -> new StatsVerb(arguments, out).run(log, topics, findings);
                default -> throw new IllegalStateException("unknown command");
            }
        }
        out.flush();
        return findings.damages() == 0 ? FINE : DAMAGED;
    }
}
