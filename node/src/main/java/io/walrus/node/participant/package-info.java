/**
 * What partitions, groups and Kafka's offsets need in order to take part in transactions. This
 * package is internal.
 */
package io.walrus.node.participant;
