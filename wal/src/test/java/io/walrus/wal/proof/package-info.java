/**
 * What a log has promised, kept beside the log and compared with it.
 *
 * <p>{@link io.walrus.wal.proof.Simulation} is the entry point: one seed is one life of a log on a
 * {@link io.walrus.wal.sim.SimulatedDisk}, with everything that a disk can do to it, and a model
 * that says what must, may and must not be there afterwards. Tests call in, on one thread. A {@link
 * io.walrus.wal.schedule.Scheduler} interleaves it with the log's own threads, so a seed repeats
 * exactly. Never: sleeps, looks at the clock, or knows a file's layout.
 */
package io.walrus.wal.proof;
