package io.walrus.wal;

import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.walrus.wal.proof.ManualClock;
import io.walrus.wal.sim.LogPaths;
import io.walrus.wal.sim.SimulatedDisk;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A log on a simulated disk, for tests of one fault each; text for payloads. */
public final class LogOnDisk {

    public static final Path DIR = Path.of("/log").toAbsolutePath();
    public static final String TOPIC = "topic";

    final ManualClock clock = new ManualClock();
    public final WalOptions options;
    public SimulatedDisk disk;
    public Wal wal;

    public LogOnDisk(FsyncPolicy policy, Backend backend) {
        this(policy, backend, 64 << 10);
    }

    public LogOnDisk(FsyncPolicy policy, Backend backend, int fileBytes) {
        options =
                WalOptions.in(DIR)
                        .fsync(policy)
                        .backend(backend)
                        .fileBytes(fileBytes)
                        .entryBytesMax(1 << 20)
                        .clock(clock);
        disk = new SimulatedDisk(1);
        open();
    }

    public void open() {
        disk.forceTogether(options.backend() == Backend.IO_URING);
        wal = Wal.open(options, disk);
    }

    public long append(String text) {
        return wal.append(TOPIC, bytes(text));
    }

    /** The n-th text of some length that nothing else has. */
    static String text(int n) {
        return "entry-%d-%s".formatted(n, "x".repeat(n % 97));
    }

    public void appendTexts(int from, int to) {
        for (int n = from; n < to; n++) {
            append(text(n));
        }
    }

    /** Three entries in the files 1, 2 and 4: the disk had no room for the third file. */
    void appendAroundARefusedFile() {
        append("first ".repeat(2_700));
        append("large ".repeat(2_200));
        disk.leaveRoom(100);
        org.assertj.core.api.Assertions.assertThat(refusalOf("refused ".repeat(9_000)).kind())
                .isEqualTo(WalException.Kind.FULL);
        disk.heal();
        append("behind ".repeat(9_000));
    }

    WalException refusalOf(String text) {
        return refused(() -> append(text));
    }

    public static WalException refused(org.assertj.core.api.ThrowableAssert.ThrowingCallable call) {
        WalException refused = catchThrowableOfType(WalException.class, call);
        if (refused == null) {
            throw new AssertionError("expected a refusal");
        }
        return refused;
    }

    /** All of a topic, from its start. */
    public List<String> read(String topic) {
        List<String> texts = new ArrayList<>();
        long offset = wal.startOffset(topic);
        while (offset < wal.endOffset(topic)) {
            for (Entry entry : wal.readAt(topic, offset, 1 << 16)) {
                texts.add(new String(entry.bytes(), StandardCharsets.UTF_8));
                offset++;
            }
        }
        return texts;
    }

    void closeAndOpen() {
        wal.close();
        open();
    }

    void killAndOpen() {
        restartOn(disk.processCrash());
    }

    void cutPowerAndOpen(long seed) {
        restartOn(disk.crash(seed));
    }

    /** The old log ends first: its disk is off, which it may say. */
    private void restartOn(SimulatedDisk next) {
        closeCrashed();
        disk = next;
        open();
    }

    public void closeCrashed() {
        try {
            wal.close();
        } catch (WalException failed) {
            org.assertj.core.api.Assertions.assertThat(failed.kind())
                    .isIn(WalException.Kind.IO, WalException.Kind.FAILED);
        }
    }

    /** The one file of the only stream, or the last one. */
    Path lastFile() {
        return disk.files().keySet().stream()
                .filter(path -> LogPaths.isBelow(path, "streams"))
                .reduce((earlier, later) -> later)
                .orElseThrow();
    }

    /** Where a text is in a file. */
    static int find(byte[] file, String text) {
        byte[] wanted = bytes(text);
        for (int at = 0; at + wanted.length <= file.length; at++) {
            if (java.util.Arrays.equals(file, at, at + wanted.length, wanted, 0, wanted.length)) {
                return at;
            }
        }
        throw new AssertionError("not in the file: " + text);
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
