/**
 * Load tests: put a load on servers through clients of their own, and measure and verify the
 * result.
 *
 * <p>Entry points: {@link io.walrus.cli.load.Load} runs one and {@link
 * io.walrus.cli.load.LoadReport} says how it went; {@link io.walrus.cli.load.ReadBack} reads a
 * topic again and compares it with what was acknowledged, {@link
 * io.walrus.cli.load.ReceivedEntries} what was taken against the marks on it. The command line
 * calls in, from any thread; each session of a load lives on an event loop and owns one connection.
 * Never: prints, blocks, or sends an entry twice.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.load;
