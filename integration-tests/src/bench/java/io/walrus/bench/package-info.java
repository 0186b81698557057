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
 *   <li>In the {@code engine} suite, each run has its own directory and JVM, with {@code -Xms1g
 *       -Xmx1g -XX:+UseG1GC}. Nodes are started by the {@code walrus} script, with its JVM options.
 *   <li>Every JVM gets the same {@code --warmup} period of the row's own work, which replaces a
 *       node's built-in warm-up. A different system starts each round.
 *   <li>Nodes use the default busy polling, so a busy node uses more CPU time than Redis.
 *   <li>A run warms up, and is then measured without a pause. It ends early after writing 2 GiB
 *       ({@code --gib-max}), because the kernel then throttles any process that writes faster than
 *       the disk.
 *   <li>A virtual machine returns free pages to its host, and their next use is ten times slower.
 *       {@code --warm-gib} keeps free memory warm. With 0, which the results call cold memory, a
 *       run takes whichever pages the kernel has, including any that the previous run has just
 *       freed. The {@code topics} suite writes little and always runs that way.
 * </ul>
 *
 * <p>{@code --baseline DIR} adds the {@link io.walrus.bench.Build} of another checkout as a
 * competitor, to which no target applies. It can be repeated. In the {@code client} suite, only the
 * node comes from that build. To measure another checkout's nodes instead of this one's, put {@code
 * -Dwalrus.root=DIR} before the file of arguments.
 */
package io.walrus.bench;
