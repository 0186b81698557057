package io.walrus.cli.backup;

import io.vertx.core.buffer.Buffer;
import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import io.walrus.cli.output.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** Reads the blocks of snapshots, and reports those that are damaged or missing. */
final class BackupCheck {

    private static final int LINES_MAX = 20;

    private final BackupDirectory directory;
    private final CliStreams streams;
    private final SortedSet<String> problems = new TreeSet<>();

    BackupCheck(BackupDirectory directory, CliStreams streams) {
        this.directory = directory;
        this.streams = streams;
    }

    /**
     * Reads each block of these snapshots once.
     *
     * @throws CliFailure if any snapshot is damaged
     */
    void verify(Collection<Integer> numbers) throws IOException {
        readAll(numbers);
        List<Integer> damaged = damagedAmong(numbers);
        if (!damaged.isEmpty()) {
            throw failure(damaged);
        }
        for (String pack : directory.blocks().packsWithDamagedIndex()) {
            streams.err()
                    .printf(
                            "Warning: the index of %s is damaged, but no entry is affected. Check the disk. The next 'walrus snapshot prune' replaces the file.%n",
                            pack);
        }
    }

    /**
     * Reads the part of a snapshot that is to be restored.
     *
     * @return the size of the largest entry
     * @throws CliFailure if any of it is damaged
     */
    int verify(BackupManifest manifest) throws IOException {
        int largest = read(new HashSet<>(manifest.blocks()));
        if (!isComplete(manifest)) {
            throw failure(List.of(manifest.number()));
        }
        return largest;
    }

    /** Afterwards, {@link BlockStore#has} is false for every damaged block of these snapshots. */
    void readAll(Collection<Integer> numbers) throws IOException {
        var blocks = new HashSet<BackupBlock>();
        for (int number : numbers) {
            directory.intactSnapshot(number).ifPresent(one -> blocks.addAll(one.blocks()));
        }
        read(blocks);
    }

    private int read(Set<BackupBlock> blocks) throws IOException {
        BlockStore store = directory.blocks();
        int largest = 0;
        try (var progress = Progress.ofEntries(streams, "verify", BackupBlock.entriesIn(blocks))) {
            for (BackupBlock block : store.expectInFileOrder(blocks)) {
                for (Buffer entry : store.find(block).map(block::decode).orElse(List.of())) {
                    largest = Math.max(largest, entry.length());
                }
                progress.step(block.entries());
            }
        }
        return largest;
    }

    /** Returns the snapshots that are known to be damaged, without reading any block. */
    List<Integer> damagedAmong(Collection<Integer> numbers) throws IOException {
        var damaged = new ArrayList<Integer>();
        for (int number : numbers) {
            Optional<BackupManifest> manifest = directory.intactSnapshot(number);
            if (manifest.isEmpty()) {
                problems.add(directory.fileOf(number) + " " + BackupManifest.DAMAGED);
            }
            if (manifest.isEmpty() || !isComplete(manifest.get())) {
                damaged.add(number);
            }
        }
        return damaged;
    }

    /** Whether no block is known to be missing or damaged. */
    boolean isComplete(BackupManifest manifest) throws IOException {
        BlockStore store = directory.blocks();
        List<BackupBlock> lacking =
                manifest.blocks().stream().filter(block -> !store.has(block)).toList();
        lacking.forEach(block -> problems.add(store.problemOf(block)));
        return lacking.isEmpty();
    }

    private CliFailure failure(List<Integer> damaged) {
        problems.stream().limit(LINES_MAX).forEach(streams.err()::println);
        if (problems.size() > LINES_MAX) {
            streams.err().printf("... and %,d more%n", problems.size() - LINES_MAX);
        }
        return CliFailure.refused(
                "%s in %s %s damaged and cannot be restored. If the cluster still has the entries, run 'walrus backup %s --repair'. Do not delete files by hand, because other snapshots share them"
                        .formatted(
                                BackupManifest.named(damaged),
                                directory,
                                damaged.size() == 1 ? "is" : "are",
                                directory));
    }
}
