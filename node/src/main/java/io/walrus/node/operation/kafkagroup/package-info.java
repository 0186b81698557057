/**
 * Stores the committed offsets and the membership of Kafka consumer groups in the partitions of a
 * hidden topic. The leader of a partition's open segment coordinates the groups that hash to it.
 *
 * <p>Nothing here uses Kafka's classes, so a node without a Kafka port can lead such a partition
 * and report its offsets. The group protocols are in {@code io.walrus.node.adapter.kafka.group}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.kafkagroup;
