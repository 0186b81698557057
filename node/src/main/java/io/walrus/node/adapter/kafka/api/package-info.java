/**
 * The contract between the Kafka listener and the handlers of Kafka's APIs. A {@link
 * io.walrus.node.adapter.kafka.api.KafkaApi} registers a handler, which turns a request into a
 * reply with the help of the node's services. This package also translates between Kafka's topics,
 * partitions and leaders and those of the node.
 *
 * <p>This package is internal.
 */
package io.walrus.node.adapter.kafka.api;
