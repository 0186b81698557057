/**
 * The interface between a node and its Kafka listener. The listener is shipped in a jar of its own,
 * together with a relocated copy of Kafka's classes, so the rest of the node refers to it only
 * through this package and runs without it.
 *
 * <p>This package is internal.
 */
package io.walrus.node.adapter.spi;
