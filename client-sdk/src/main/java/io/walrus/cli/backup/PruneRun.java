package io.walrus.cli.backup;

import io.walrus.cli.CliStreams;
import io.walrus.cli.output.CliFailure;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.StringJoiner;

/** Deletes snapshots, and then the blocks that only they used. Nothing else deletes either. */
final class PruneRun {

    private final BackupDirectory directory;
    private final CliStreams streams;

    PruneRun(BackupDirectory directory, CliStreams streams) {
        this.directory = directory;
        this.streams = streams;
    }

    /** Returns the snapshots that are neither among the newest nor young enough. */
    List<Integer> expired(int keptCount, Duration keptAge, Instant now) throws IOException {
        List<Integer> numbers = List.copyOf(directory.numbers());
        var expired = new ArrayList<Integer>();
        for (int number :
                numbers.subList(0, Math.max(0, numbers.size() - Math.max(1, keptCount)))) {
            if (keptAge.isZero()
                    || Duration.between(readable(number).time(), now).compareTo(keptAge) > 0) {
                expired.add(number);
            }
        }
        return expired;
    }

    /** Returns the approximate number of bytes that this frees. */
    long delete(List<Integer> numbers, boolean isDryRun) throws IOException {
        numbers.forEach(directory::fileOf);
        NavigableSet<Integer> kept = directory.numbers();
        numbers.forEach(kept::remove);
        if (kept.isEmpty()) {
            throw CliFailure.refused(
                    "the last snapshot cannot be deleted; to give up the whole backup, remove the directory "
                            + directory);
        }
        BlockStore store = directory.blocks();
        var used = new HashSet<BackupBlock>();
        boolean isAnyComplete = false;
        for (int number : kept) {
            List<BackupBlock> blocks = readable(number).blocks();
            used.addAll(blocks);
            isAnyComplete |= blocks.stream().allMatch(store::has);
        }
        if (!isAnyComplete) {
            throw CliFailure.refused(
                    "every snapshot that would remain lacks files, so nothing was deleted; run 'walrus backup %s --repair' first"
                            .formatted(directory));
        }
        if (!isDryRun) {
            directory.delete(numbers);
        }
        return store.keepOnly(used, isDryRun, streams);
    }

    /** The error names all damaged snapshots, because they can only be deleted together. */
    private BackupManifest readable(int number) throws IOException {
        Optional<BackupManifest> snapshot = directory.intactSnapshot(number);
        if (snapshot.isPresent()) {
            return snapshot.get();
        }
        var damaged = new StringJoiner(" ");
        for (int other : directory.numbers()) {
            if (directory.intactSnapshot(other).isEmpty()) {
                damaged.add(String.valueOf(other));
            }
        }
        throw CliFailure.refused(
                "%s is damaged, so nothing was deleted; put back a copy of that file, or run 'walrus snapshot delete %s %s --yes'"
                        .formatted(directory.fileOf(number), directory, damaged));
    }
}
