/**
 * Compares Walrus's Kafka listener with Apache Kafka, using Kafka's own performance tools. {@code
 * KafkaBench} runs the rows, {@code Brokers} starts either system, and {@code PerfTools} generates
 * the load. This package is internal.
 *
 * <ul>
 *   <li>{@code durable} syncs before it acknowledges, with {@code --fsync each} and {@code
 *       flush.messages=1}. So do the rows for startup and idle memory. All others use {@code
 *       --fsync none} and Kafka's default.
 *   <li>{@code consume} has one group member read from the page cache, and excludes the time to
 *       join.
 *   <li>{@code cpu} has kcat produce 500,000 JSON events of about 200 bytes to 12 partitions of one
 *       node, and consume them once. It divides the processor time of the server's process by the
 *       uncompressed size of the events. These rows run first, after four rounds of warm-up.
 *   <li>{@code typed} has each system's own Java client append keyed objects of 200 bytes as JSON
 *       to 12 partitions of one node, and read them once. {@code cpu} is the sum of {@code client}
 *       and {@code server}, which are whole processes without their JIT compilers. {@code
 *       allocated} is the client's heap. A run has 250,000 records for each of its {@code
 *       --seconds}.
 *   <li>{@code cluster-cpu} has one producer send keyed events at {@code --rate} to 100 partitions
 *       of three nodes, for five times {@code --seconds}, while one consumer follows them. It
 *       divides the nodes' processor time, without their JIT compilers, by the size of the events.
 *       {@code uncompressed} ends when all replicas have the events, and {@code compressed} when
 *       Walrus has also sealed and compressed its segments.
 *   <li>{@code txn-commits} has one producer commit ten records at a time to one partition. {@code
 *       txn-p50} and {@code txn-p99} run from the call that commits ten stored records until a
 *       waiting {@code read_committed} consumer has them. {@code txn-produce} commits every 100 ms,
 *       and {@code txn-share} compares that with the preceding run without transactions. Kafka's
 *       transaction log is replicated and synced like the topic.
 *   <li>{@code share-rate} has eight share consumers process a backlog of {@code --mib-max} in one
 *       partition, which was produced in batches of 128 KiB. It counts the acknowledgements that
 *       the server has confirmed, between the first and the last tenth. {@code share-p50} and
 *       {@code share-p99} run from sending a record until one waiting share consumer has it, and
 *       the next is sent 2 ms later. Kafka's share state is synced like the topic.
 *   <li>{@code start} runs from launching the nodes on empty directories, through creating a topic,
 *       to the first acknowledged record. {@code first-start} lacks Walrus's class-data archive.
 *   <li>{@code memory-idle} is the resident memory after that record, and {@code memory-busy} after
 *       producing to and consuming from 12 partitions. The latter includes the log files that
 *       Walrus has mapped, which the kernel can reclaim, so {@code memory-anonymous} leaves them
 *       out.
 *   <li>{@code disk} is the growth of the data directory for 160 MB of distinct events, once they
 *       are sealed and compressed. The codec is that of the producer that writes to Walrus; Kafka's
 *       always uses zstd. {@code cold-read} consumes such topics after a restart that has emptied
 *       the page cache, once another topic has warmed up the JVMs.
 *   <li>{@code time-lookup} is the median time of {@code offsetsForTimes} for random times in an
 *       open segment with 600 MB of events, which were written with lz4.
 *   <li>{@code compact} writes keyed events of about 150 bytes with lz4, with 1 million keys unless
 *       the row names more. It runs from setting {@code cleanup.policy} until the last sealed
 *       segment is compacted, and then checks that each key has one record.
 *   <li>{@code p99} appends one record at a time to another topic, 2,000 times per second, first
 *       without and then throughout a rewrite: the compression of 160 MB, or the compaction of 2.5
 *       million records.
 *   <li>The {@code link} suite has three nodes that share a {@code LimitedLink} with the clients. A
 *       run produces 300,000 records to 12 partitions and consumes them once. {@code bytes} divides
 *       all traffic, until the last replica has caught up, by the size of the values. It includes
 *       the heartbeats of the idle clusters. {@code history} reads the events of {@code disk},
 *       which both systems receive uncompressed.
 * </ul>
 *
 * <p>Each server has {@code -Xmx1g} and otherwise the JVM options of its own start script. Kafka
 * combines the broker and controller roles, and formats its storage in the same JVM. Rows with the
 * same nodes and durability share their servers, which are warmed up with those rows for 60 seconds
 * by default; Walrus's own warm-up is off. Both tools run in the harness's JVM. Every run uses a
 * new topic and lasts about two seconds.
 */
package io.walrus.bench.kafka;
