/**
 * One node beside other servers that keep a log: Redis Streams and NATS JetStream. {@link
 * io.walrus.bench.servers.ServersBench} is the entry point. All three are driven in the same way,
 * by blocking sockets that speak each one's protocol, so that no client library is measured. A
 * server is a {@link io.walrus.bench.servers.LogServer}, a row is a {@link
 * io.walrus.bench.servers.ServerRow}.
 *
 * <ul>
 *   <li>In {@code pipelined}, one connection keeps 1,000 appends of 100 bytes in flight.
 *   <li>In {@code connections}, ten connections each keep 100 appends of 1 KiB in flight, to a
 *       topic of their own.
 *   <li>In {@code consuming}, one consumer reads a million entries of 100 bytes, up to 2,000 per
 *       request (5,000 for JetStream).
 *   <li>In {@code groups}, ten workers each take 100 entries of 1 KiB at a time and acknowledge
 *       them durably. Every entry must be finished.
 *   <li>In {@code one-in-flight}, one connection appends 100 bytes and waits for the
 *       acknowledgement.
 *   <li>In {@code busy-N}, it does so durably while N shell loops spin. The aims assume two cores.
 *   <li>In {@code end-to-end}, a producer sends 10,000 entries of 100 bytes per second without
 *       waiting. Each is timed from its scheduled send time until a consumer has it.
 *   <li>{@code first-million} runs from launching a server on an empty directory until it has
 *       acknowledged a million durable entries of 100 bytes, with 1,000 in flight on one
 *       connection. The node has its default options, and the class archive from an earlier start.
 *   <li>In {@code commands}, 32 threads each append 100 bytes to a key of their own in one log, if
 *       that key is unchanged, and wait for the result. Unlike the other rows, they share one Java
 *       client with its default options. JetStream's condition is the expected last sequence of a
 *       subject. Conflicts count from the first command, and a final stale append must be refused.
 *   <li>In {@code commands-reading}, each command first asks for the changes of its key, with
 *       {@code readKey} from its last offset or with a direct get of the subject's last message.
 * </ul>
 *
 * <p>Redis keeps its streams in memory, and does not rewrite its append-only file during a run. The
 * {@code --warmup} period replaces the node's own warm-up.
 */
package io.walrus.bench.servers;
