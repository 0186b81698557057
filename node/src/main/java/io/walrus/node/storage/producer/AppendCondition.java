package io.walrus.node.storage.producer;

/**
 * What must hold for a conditional append to be stored.
 *
 * @param offset the topic offset up to which the sender has read
 * @param isOnKey whether only the key of the first record must be unchanged since that offset.
 *     Otherwise, the partition must end there.
 * @param partitions the number of partitions by which the sender routed that key, or 0 if it did
 *     not
 */
public record AppendCondition(long offset, boolean isOnKey, int partitions) {}
