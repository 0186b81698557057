/**
 * The commands of the runnable jar that start nodes or work on their files: {@code walrus node},
 * {@code dev}, {@code wal} and {@code token}, with what they print.
 *
 * <p>{@link io.walrus.node.command.NodeCommands} lists them for {@code io.walrus.node.NodeMain}. A
 * command runs on the caller's thread and blocks until it is done. It uses nodes through the public
 * API of {@code io.walrus.node}, which does not depend on this package.
 *
 * <p>A node runs one event loop per two processors, on epoll. Each additional loop is another
 * thread that an entry may wait for on its way to a consumer. On two processors, one loop instead
 * of two cuts that latency by a third without reducing throughput. Netty's epoll transport cuts
 * another third compared with the JDK's selectors.
 *
 * <p>The warm-up runs on a scratch node after the real node is ready. Compiling the request path
 * takes ten seconds of CPU time or more, which should not delay startup. A scratch node with real
 * sockets shows the JIT compiler the same types as real clients do, and leaves no trace in the
 * cluster's metadata.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.command;
