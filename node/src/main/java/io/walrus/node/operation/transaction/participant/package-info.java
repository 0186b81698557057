/**
 * What partitions, groups and Kafka's offsets share in order to take part in transactions: they
 * enlist at the coordinator, receive markers, and abort changes that no coordinator knows.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.transaction.participant;
