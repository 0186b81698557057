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
 *   <li>{@code start} runs from launching the nodes on empty directories, through creating a topic,
 *       to the first acknowledged record. {@code first-start} lacks Walrus's class-data archive.
 *   <li>{@code memory-idle} is the resident memory after that record, and {@code memory-busy} after
 *       producing to and consuming from 12 partitions. The latter includes the log files that
 *       Walrus has mapped, which the kernel can reclaim, so {@code memory-anonymous} leaves them
 *       out.
 * </ul>
 *
 * <p>Each server has {@code -Xmx1g} and otherwise the JVM options of its own start script. Kafka
 * combines the broker and controller roles, and formats its storage in the same JVM. Rows with the
 * same nodes and durability share their servers, which are warmed up with those rows for 60 seconds
 * by default; Walrus's own warm-up is off. Both tools run in the harness's JVM. Every run uses a
 * new topic and lasts about two seconds.
 */
package io.walrus.bench.kafka;
