/**
 * Time and background work for the data plane. It gets its clocks and timers from one {@link
 * io.walrus.node.task.Scheduler}, so that a simulation can replace them. The listeners, the
 * assembly and some reports also use the timers of Vert.x or the JDK. Retries, work that must not
 * overlap, and the reporting of work that is stuck are each implemented once, here. So is the
 * memory budget of a node.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.task;
