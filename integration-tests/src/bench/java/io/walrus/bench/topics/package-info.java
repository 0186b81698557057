/**
 * Measures how a cluster of three nodes copes with many topics: creating them, idling, losing a
 * node and repairing its replicas. {@code TopicsBench} runs the rounds, {@code Scenario} is one
 * round, and each system implements {@code TopicCluster}. This package is internal.
 */
package io.walrus.bench.topics;
