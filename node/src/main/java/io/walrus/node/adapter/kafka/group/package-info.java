/**
 * Kafka's consumer groups: the classic protocol, the consumer protocol of KIP-848, and committed
 * offsets. The protocols themselves are implemented by Kafka's {@code GroupCoordinatorShard}. This
 * package checks requests, runs the shards on one thread, and stores their records through {@code
 * io.walrus.node.operation.kafkagroup}.
 *
 * <p>Kafka's group coordinator runs as a library, without its runtime. {@code
 * GroupCoordinatorShard} implements both group protocols. The {@code GroupCoordinatorService} above
 * it starts six threads and needs a KRaft metadata image, so Walrus drives the shard from one
 * thread with its own timers. These classes are internal to Kafka, which is why their version is
 * pinned and their packages are relocated.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.kafka.group;
