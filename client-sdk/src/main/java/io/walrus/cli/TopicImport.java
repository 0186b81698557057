package io.walrus.cli;

import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * Appends the entries of a file's lines in batches, and notes before each how far it has come.
 * After an interruption the batch that was sent last is sent again as it was, and stored once.
 */
final class TopicImport {

    private static final int BATCH_ENTRIES = 1_000;
    private static final int BATCH_BYTES = 256 << 10;

    private final NumberedAppends appends;
    private final FrameLimit limit;
    private final String source;
    private final Path file;
    private final CRC32C checksum = new CRC32C();
    private final List<Buffer> batch = new ArrayList<>();
    private int batchBytes;

    /** How many entries the batch had that an earlier run sent last; 0: that is not known. */
    private int sentBefore;

    /** Read by the thread that tells it at a signal. */
    private volatile ImportProgress progress;

    private volatile boolean isComplete;

    /**
     * @param source the file's name for messages
     * @param file keeps the progress; null: nothing does
     */
    TopicImport(NumberedAppends appends, FrameLimit limit, String topic, String source, Path file)
            throws IOException {
        this.appends = appends;
        this.limit = limit;
        this.source = source;
        this.file = file;
        if (file == null || !Files.exists(file)) {
            progress = ImportProgress.start(topic, appends.topicId(), appends.openSegment());
        } else {
            progress = ImportProgress.read(file);
            if (!progress.topic().equals(topic) || progress.topicId() != appends.topicId()) {
                throw new CliFailure(
                        ExitCode.USAGE,
                        ("%s records an import into topic %s, which is a different topic or has"
                                        + " been recreated; remove the file to import from the first line")
                                .formatted(file, progress.topic()));
            }
            sentBefore = progress.sent();
        }
    }

    void readAll(LineSource lines) throws IOException {
        skipStored(lines);
        while (true) {
            byte[] line;
            try {
                line = lines.next();
            } catch (IOException broken) {
                store(lines.lineNumber());
                throw failed(lines.lineNumber() + 1, broken.getMessage());
            }
            if (line == null) {
                break;
            }
            add(line, lines);
        }
        store(lines.lineNumber());
        isComplete = true;
        if (file != null) {
            Files.deleteIfExists(file);
        }
    }

    private void skipStored(LineSource lines) throws IOException {
        while (lines.lineNumber() < progress.lines()) {
            byte[] line = lines.next();
            if (line == null) {
                break;
            }
            count(line);
        }
        if (lines.lineNumber() < progress.lines() || checksum.getValue() != progress.checksum()) {
            throw changed(progress.lines());
        }
    }

    private CliFailure changed(long lines) {
        return new CliFailure(
                ExitCode.USAGE,
                "the first %,d lines of %s have changed since they were sent; remove %s to import from the first line"
                        .formatted(lines, source, file));
    }

    private void count(byte[] line) {
        checksum.update(line);
        checksum.update('\n');
    }

    private void add(byte[] line, LineSource lines) throws IOException {
        long before = lines.lineNumber() - 1;
        if (!EntryLine.isBlank(line)) {
            Buffer payload;
            try {
                payload = EntryLineParser.parse(line).payload();
                limit.check(progress.topic(), payload);
            } catch (IllegalArgumentException wrong) {
                store(before);
                String cut =
                        lines.isEnded()
                                ? ""
                                : " (this line has no line ending, so the input may be truncated)";
                throw failed(before + 1, wrong.getMessage() + cut);
            }
            if (isFullBefore(payload)) {
                store(before);
            }
            batch.add(payload);
            batchBytes += Integer.BYTES + payload.length();
        }
        count(line);
    }

    private boolean isFullBefore(Buffer payload) {
        int bytesMax = Math.min(BATCH_BYTES, limit.batchBytesMax());
        return sentBefore > 0
                ? batch.size() == sentBefore
                : batch.size() == BATCH_ENTRIES
                        || !batch.isEmpty() && batchBytes + payload.length() > bytesMax;
    }

    private void store(long lines) throws IOException {
        if (sentBefore > 0 && batch.size() != sentBefore) {
            throw changed(progress.lines() + sentBefore);
        }
        if (batch.isEmpty()) {
            return;
        }
        progress = progress.sending(batch.size());
        keep();
        int segment;
        try {
            segment =
                    appends.append(
                            progress.producer(), progress.entries(), batch, progress.segment());
        } catch (CliFailure failure) {
            throw new CliFailure(failure.exitCode(), failure.getMessage() + ". " + account());
        }
        progress = progress.stored(lines, checksum.getValue(), segment);
        batch.clear();
        batchBytes = 0;
        sentBefore = 0;
    }

    private void keep() {
        try {
            if (file != null) {
                progress.write(file);
            }
        } catch (IOException failure) {
            throw new CliFailure(
                    ExitCode.REFUSED,
                    "cannot save the progress to %s (%s); choose another file with --progress. %s"
                            .formatted(file, failure, account()));
        }
    }

    private CliFailure failed(long line, String what) {
        return new CliFailure(
                ExitCode.REFUSED, "%s, line %d: %s. %s".formatted(source, line, what, account()));
    }

    /** How many entries are stored, and how to go on. */
    String account() {
        String stored = "Imported " + EntryWriter.counted(progress.entries());
        if (isComplete) {
            return stored + ".";
        }
        return file == null
                ? stored + " from the first %,d lines.".formatted(progress.lines())
                : stored + ". Run the same command again to resume.";
    }
}
