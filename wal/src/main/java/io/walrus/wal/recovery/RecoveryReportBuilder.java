package io.walrus.wal.recovery;

import io.walrus.wal.RecoveryReport;
import io.walrus.wal.health.Finding;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Collects what recovery finds, and has it judged before anything is removed. One thread. */
final class RecoveryReportBuilder {

    private final Finding.Judge judge;
    private final List<RecoveryReport.Cut> cuts = new ArrayList<>();
    private final List<RecoveryReport.Damage> damages = new ArrayList<>();

    /** Damage that does not stay in a file, and so stops no topic. */
    private final List<RecoveryReport.Damage> losses = new ArrayList<>();

    private int filesScanned;
    private long bytesScanned;

    RecoveryReportBuilder(Finding.Judge judge) {
        this.judge = judge;
    }

    void scanned(long bytes) {
        filesScanned++;
        bytesScanned += bytes;
    }

    /** Call this before the bytes are removed. Returns whether they are damaged. */
    boolean cut(String topic, Path file, long position, long bytes, Finding finding)
            throws IOException {
        String what = topic.isEmpty() ? "the file" : "topic " + topic;
        boolean isDamage = lost(file, position, "the end of " + what, finding);
        cut(new RecoveryReport.Cut(topic, file, position, bytes));
        return isDamage;
    }

    void cut(RecoveryReport.Cut cut) {
        cuts.add(cut);
    }

    /** Reports writes that recovery does without, unless a crash explains their absence. */
    boolean lost(Path file, long position, String what, Finding finding) throws IOException {
        boolean isDamage = judge.found(finding);
        if (isDamage) {
            lost(file, position, what);
        }
        return isDamage;
    }

    /** The same for damage that has been judged already. */
    void lost(Path file, long position, String what) {
        losses.add(
                new RecoveryReport.Damage(
                        "",
                        file,
                        position,
                        -1,
                        what + " is damaged or missing, so acknowledged writes may be lost"));
    }

    void damage(String topic, Path file, long position, long offset, String what) {
        damages.add(new RecoveryReport.Damage(topic, file, position, offset, what));
    }

    RecoveryReport report(int topics, long tookNanos) {
        return new RecoveryReport(
                topics,
                filesScanned,
                bytesScanned,
                cuts,
                Stream.concat(damages.stream(), losses.stream()).toList(),
                Duration.ofNanos(tookNanos));
    }

    /** Returns the damage that stays in the files of streams. */
    List<RecoveryReport.Damage> damages() {
        return damages;
    }

    List<RecoveryReport.Cut> cuts() {
        return cuts;
    }
}
