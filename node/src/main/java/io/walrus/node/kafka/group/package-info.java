/**
 * Kafka's consumer groups: the classic protocol, the consumer protocol of KIP-848, and committed
 * offsets. The protocols themselves are implemented by Kafka's {@code GroupCoordinatorShard}. This
 * package checks requests, runs the shards on one thread, and stores their records through {@code
 * io.walrus.node.commit}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.kafka.group;
