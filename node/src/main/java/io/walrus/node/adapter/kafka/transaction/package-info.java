/**
 * Answers the requests that Kafka's clients send to a transaction coordinator, by translating them
 * for {@code io.walrus.node.operation.transaction}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter.kafka.transaction;
