package io.walrus.wal;

import io.walrus.wal.disk.Disk;
import io.walrus.wal.proof.ScheduledRuntime;
import io.walrus.wal.proof.Simulation;
import io.walrus.wal.schedule.Scheduler;
import io.walrus.wal.sim.ChangedDisk;
import io.walrus.wal.sim.SimulatedDisk;
import java.util.Random;
import java.util.function.Consumer;

/** The simulation that a seed stands for. Use it inside {@link Scheduler#run}. */
final class SeededLife {

    private SeededLife() {}

    /** Returns a life that shows its disk to an observer before each opening. */
    static Simulation of(long seed, Consumer<SimulatedDisk> beforeOpening) {
        var life =
                new Simulation(
                        seed,
                        (options, disk) -> {
                            beforeOpening.accept(disk);
                            return Wal.open(
                                    options,
                                    diskOf(seed, disk),
                                    new ScheduledRuntime(disk::busyNanos));
                        });
        // Two lives in five keep topics in shared files: all of them, or all but the first.
        if (seed % 5 < 2 || Boolean.getBoolean("walrus.shared")) {
            life.shareFilesAbove(seed % 4 == 0 ? 1 : 0);
            if (seed % 7 < 3 || Boolean.getBoolean("walrus.direct")) {
                life.useDirectIo();
            }
        }
        return life;
    }

    static Wal open(WalOptions options, SimulatedDisk disk) {
        return Wal.open(options, disk, new ScheduledRuntime(disk::busyNanos));
    }

    /** Every third life is short of mappings: some are refused, and files are unmapped often. */
    private static Disk diskOf(long seed, Disk disk) {
        var random = new Random(seed);
        return seed % 3 == 0 ? ChangedDisk.withMappings(disk, () -> random.nextInt(6), 4) : disk;
    }
}
