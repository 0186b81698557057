package io.walrus.wal.recovery;

import io.walrus.wal.RecoveryReport;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Collects what recovery finds. One thread. */
final class RecoveryReportBuilder {

    private final List<RecoveryReport.Cut> cuts = new ArrayList<>();
    private final List<RecoveryReport.Damage> damages = new ArrayList<>();
    private int filesScanned;
    private long bytesScanned;

    void scanned(long bytes) {
        filesScanned++;
        bytesScanned += bytes;
    }

    void cut(String topic, Path file, long position, long bytes) {
        cuts.add(new RecoveryReport.Cut(topic, file, position, bytes));
    }

    void cut(RecoveryReport.Cut cut) {
        cuts.add(cut);
    }

    void damage(String topic, Path file, long position, long offset, String what) {
        damages.add(new RecoveryReport.Damage(topic, file, position, offset, what));
    }

    RecoveryReport report(int topics, long tookNanos) {
        return new RecoveryReport(
                topics, filesScanned, bytesScanned, cuts, damages, Duration.ofNanos(tookNanos));
    }

    List<RecoveryReport.Damage> damages() {
        return damages;
    }

    List<RecoveryReport.Cut> cuts() {
        return cuts;
    }
}
