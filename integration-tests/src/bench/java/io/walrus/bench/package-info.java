/**
 * Benchmarks beside references and peers: the parent that forks one JVM per measurement,
 * interleaved in rounds, and prints a table per row.
 *
 * <p>The entry point is {@link io.walrus.bench.EngineBench}. Everything here runs on the main
 * thread. It measures nothing itself: that is the children's work ({@code io.walrus.bench.child}),
 * and the engines are in {@code io.walrus.bench.engine}. Compiled and run by the Maven profile
 * {@code bench} only; ships with nothing.
 *
 * <ul>
 *   <li>Each run has its own JVM and directory. The JVM flags are {@code -Xms1g -Xmx1g
 *       -XX:+UseG1GC} unless stated otherwise, but in the {@code servers} and {@code topics} suites
 *       a node has only those of the {@code walrus} script.
 *   <li>Nodes use the default busy polling, so a busy node uses more CPU time than Redis.
 *   <li>A run warms up, and is then measured without a pause. It ends early after writing 2 GiB
 *       ({@code --gib-max}), because the kernel then throttles any process that writes faster than
 *       the disk.
 *   <li>A virtual machine returns free pages to its host, and their next use is ten times slower.
 *       {@code --warm-gib} keeps free memory warm, but the {@code servers}, {@code kafka} and
 *       {@code topics} suites run without it.
 * </ul>
 *
 * <p>To measure the nodes of another checkout, put {@code -Dwalrus.root=DIR} before the file of
 * arguments.
 */
package io.walrus.bench;
