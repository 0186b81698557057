/**
 * Answers the requests that Kafka's clients send to a transaction coordinator.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.kafka.transaction;
