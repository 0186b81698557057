package io.walrus.wal;

import io.walrus.wal.health.LossMark;
import io.walrus.wal.proof.ManualClock;
import io.walrus.wal.sim.SimulatedDisk;
import java.util.Optional;

/** A log without threads, for tests that open it thousands of times. */
final class SteppedLog {

    static final String TOPIC = LogOnDisk.TOPIC;

    final SimulatedDisk disk;
    final WalOptions options;
    final Wal wal;

    SteppedLog(FsyncPolicy policy) {
        this(
                WalOptions.in(LogOnDisk.DIR)
                        .fsync(policy)
                        .fileBytes(64 << 10)
                        .entryBytesMax(1 << 20)
                        .clock(new ManualClock()),
                new SimulatedDisk(2));
    }

    SteppedLog(WalOptions options, SimulatedDisk disk) {
        this.options = options;
        this.disk = disk;
        this.wal = SimulatedWal.open(options, disk, new ManualTasks(), disk.calls());
    }

    SteppedLog append(String text) {
        wal.append(TOPIC, LogOnDisk.bytes(text));
        return this;
    }

    SteppedLog openOn(SimulatedDisk next) {
        return new SteppedLog(options, next);
    }

    SteppedLog afterKill() {
        return openOn(disk.processCrash());
    }

    /** The power cut keeps nothing that was not synced. */
    SteppedLog afterPowerCut() {
        return openOn(disk.crashKeeping(false));
    }

    Optional<LossMark.Loss> loss() {
        return wal.lossMark().loss();
    }

    Optional<LossMark.Cause> cause() {
        return loss().map(LossMark.Loss::cause);
    }
}
