/**
 * Serves Kafka's wire protocol in front of the node's routing and storage. A request passes from
 * the socket through {@code FrameReader}, {@code KafkaConnection} and {@code RequestRunner} to the
 * handler of its API, which is in one of the subpackages. Only this package and its subpackages use
 * Kafka's classes, and the build relocates them together.
 *
 * <p>Replies keep their order, and consecutive Produce requests run concurrently so that they share
 * a sync. A partition's leader epoch is the epoch of its open segment. The rest of the node knows
 * only {@code KafkaFrontEnd}, whose implementation is loaded by name.
 *
 * <p>This package is internal.
 */
package io.walrus.node.adapter.kafka;
