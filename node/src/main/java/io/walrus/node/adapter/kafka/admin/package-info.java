/**
 * The handlers of Kafka's Metadata request and of its administrative APIs, which describe the
 * cluster and create, configure, trim and delete topics. They translate each request into the
 * node's own operations on topics, and each result into Kafka's error codes.
 *
 * <p>This package is internal.
 */
package io.walrus.node.adapter.kafka.admin;
