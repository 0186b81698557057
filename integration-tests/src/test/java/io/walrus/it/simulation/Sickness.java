package io.walrus.it.simulation;

import io.walrus.it.simulation.Capacity.Limit;
import java.util.function.BooleanSupplier;

/** A fault that leaves a node alive and connected, but unable to do its share of the work. */
enum Sickness {
    /** The process pauses for one second in every two. */
    PAUSES,
    /** The processor can serve only 25 requests a second. */
    CPU_LIMIT,
    /** The node can send less than half of what its share of a {@link SteadyLoad} needs. */
    NARROW_LINK,
    /** The process is killed every eight seconds, and is down for two of them. */
    CRASH_LOOP,
    /** The process pauses only while it leads, as if the work filled its heap. */
    PAUSES_WHILE_LEADING;

    private static final int PAUSE_MILLIS = 1_000;
    private static final int UP_MILLIS = 6_000;
    private static final int DOWN_MILLIS = 2_000;

    /** Begins the fault, and returns the step that ends it. */
    Runnable begin(Cluster cluster, Machine machine, int loadBytesPerSecond) {
        machine.note("FAULT: " + this);
        var course = new Course(cluster, machine);
        switch (this) {
            case PAUSES -> course.keepPausing(() -> true);
            case CPU_LIMIT -> machine.limitProcessor(Limit.ofProcessor(40_000, 1_000_000));
            case NARROW_LINK -> cluster.network.limitSending(machine.id, loadBytesPerSecond / 4);
            case CRASH_LOOP -> course.keepCrashing();
            case PAUSES_WHILE_LEADING ->
                    course.keepPausing(() -> !DiskFaults.ledBy(cluster, machine).isEmpty());
        }
        return () -> end(course);
    }

    private void end(Course course) {
        course.isOver = true;
        switch (this) {
            case CPU_LIMIT -> course.machine.limitProcessor(Limit.NONE);
            case NARROW_LINK -> course.cluster.network.limitSending(course.machine.id, 0);
            case CRASH_LOOP -> course.machine.start();
            case PAUSES, PAUSES_WHILE_LEADING -> course.resume();
        }
    }

    /** The steps of a fault that repeats. */
    private static final class Course {
        private final Cluster cluster;
        private final Machine machine;
        private boolean isOver;

        Course(Cluster cluster, Machine machine) {
            this.cluster = cluster;
            this.machine = machine;
        }

        void keepPausing(BooleanSupplier isDue) {
            if (isDue.getAsBoolean()) {
                machine.running().ifPresent(node -> node.process().pause());
                after(PAUSE_MILLIS, this::resume);
            }
            after(2 * PAUSE_MILLIS, () -> keepPausing(isDue));
        }

        void resume() {
            machine.running().ifPresent(node -> node.process().resume());
        }

        void keepCrashing() {
            machine.kill();
            after(DOWN_MILLIS, machine::start);
            after(DOWN_MILLIS + UP_MILLIS, this::keepCrashing);
        }

        private void after(long millis, Runnable step) {
            cluster.time.afterMillis(
                    millis,
                    () -> {
                        if (!isOver) {
                            step.run();
                        }
                    });
        }
    }
}
