/**
 * Benchmarks, which put servers under load and then measure and verify the results.
 *
 * <p>{@link io.walrus.cli.load.Load} runs a benchmark, and {@link io.walrus.cli.load.LoadReport}
 * holds its results. {@link io.walrus.cli.load.ReadBack} compares a topic with the acknowledged
 * entries, and {@link io.walrus.cli.load.ReceivedEntries} checks the consumed ones. A run can be
 * started from any thread. Each of its sessions runs on an event loop and owns one connection. This
 * package never prints, blocks or sends an entry twice.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.load;
