/**
 * Measures how a cluster of three nodes copes with many topics: creating them, idling, losing a
 * node and repairing its replicas. {@code TopicsBench} runs the rounds, {@code Scenario} is one
 * round, and each system implements {@code TopicCluster}. This package is internal.
 *
 * <p>Each round starts three nodes with the default options, except that {@code --no-warm-up} turns
 * off their warm-up. It then runs the following steps from ten connections. Each connection sends
 * the requests for 100 topics at a time, and retries those that fail temporarily. Afterwards, every
 * topic must hold both of its acknowledged entries in order, although a retried write may appear
 * twice.
 *
 * <ol>
 *   <li>Create all topics, and append one small entry to each.
 *   <li>Idle for {@code --settle} seconds, and then measure for {@code --idle} seconds.
 *   <li>Failover runs from SIGKILL of the first topic's leader until every topic has acknowledged a
 *       second entry.
 *   <li>Read the first entry of each topic with GET, while that node is still down.
 *   <li>Restart that node on its old data, until it is ready.
 *   <li>Repair is the further time until no node reports a missing replica.
 * </ol>
 *
 * <ul>
 *   <li>A NATS topic is a file stream. A node is ready when it accepts a client, and repair ends
 *       when every stream has two current followers.
 *   <li>A Kafka topic has one partition and {@code min.insync.replicas=2}, and a read fetches
 *       offset 0 without a group. A node is ready when it is listed as a broker, and repair ends
 *       when all replicas are in sync. The failover includes Kafka's default session timeout of 9
 *       seconds. Raise {@code ulimit -n} before you run it.
 * </ul>
 */
package io.walrus.bench.topics;
