/**
 * Runs the engine's real threads one at a time, in an order that a seed determines.
 *
 * <p>{@link io.walrus.wal.schedule.Scheduler#run} is the entry point. The work runs in a second
 * copy of this module's classes, in which every lock, wait, volatile access and clock goes through
 * the scheduler. A thread can thus be stopped in the middle of a sync or an append, which the
 * simpler {@link io.walrus.wal.sim.SimulatedRuntime} cannot do. The classes of this package are not
 * copied, so they must not refer to the engine.
 */
package io.walrus.wal.schedule;
