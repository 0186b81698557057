package io.walrus.wal;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Describes what recovery found when a log was opened. Recovery does not scan sealed or
 * checkpointed files, so use {@code walrus wal verify} to check a whole log.
 *
 * @param topics the number of topics in the log
 * @param filesScanned the number of files that recovery read frame by frame
 * @param bytesScanned the number of bytes that it scanned in those files
 * @param cuts the torn or damaged writes that it removed
 * @param damages the damage that it found. Damaged entries of a topic stay in their files, and
 *     reading one fails with {@code DAMAGED}. Damage without a topic is reported only once, and
 *     means that acknowledged writes may be lost.
 * @param took how long recovery took
 */
public record RecoveryReport(
        int topics,
        int filesScanned,
        long bytesScanned,
        List<Cut> cuts,
        List<Damage> damages,
        Duration took) {

    /** Creates a report with unmodifiable copies of the lists. */
    public RecoveryReport {
        cuts = List.copyOf(cuts);
        damages = List.copyOf(damages);
    }

    /**
     * A write that a crash left incomplete at the end of a topic, and that recovery removed. If no
     * crash explains its state, there is also a {@link Damage} with the same file and position.
     *
     * @param topic the topic name
     * @param file the file that contained the write
     * @param position the byte position in the file at which the removed data began
     * @param bytes the number of bytes removed
     */
    public record Cut(String topic, Path file, long position, long bytes) {}

    /**
     * A damaged part of a file. The intact entries after it can still be read.
     *
     * @param topic the topic name, or an empty string if the damage is in the journal or a shared
     *     file, or if recovery has removed it
     * @param file the damaged file, or the topic's directory if its files are missing
     * @param position the byte position in the file at which the damage begins
     * @param offset the offset of the first affected entry, or -1 if that is unknown or removed
     * @param what a description of the damage, for people to read
     */
    public record Damage(String topic, Path file, long position, long offset, String what) {}

    /** Returns a one-line summary for people to read. Its wording can change in any release. */
    public String summary() {
        List<Cut> torn = cuts.stream().filter(this::isTorn).toList();
        long cutBytes = torn.stream().mapToLong(Cut::bytes).sum();
        String scanned =
                "scanned %.1f MB of %s in %d ms"
                        .formatted(bytesScanned / 1e6, count(topics, "stream"), took.toMillis());
        String cut =
                torn.isEmpty()
                        ? "no torn writes"
                        : "removed %s (%s)"
                                .formatted(
                                        count(torn.size(), "torn write"), count(cutBytes, "byte"));
        return damages.isEmpty()
                ? scanned + ", " + cut
                : scanned + ", " + cut + ", found " + count(damages.size(), "DAMAGED place");
    }

    private boolean isTorn(Cut cut) {
        return damages.stream()
                .noneMatch(
                        one -> one.file().equals(cut.file()) && one.position() == cut.position());
    }

    private static String count(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
