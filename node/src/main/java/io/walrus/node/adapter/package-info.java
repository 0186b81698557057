/**
 * The ways into a node: the native protocol, the Kafka port and the console. An adapter decodes a
 * request, checks its rights, calls the layers below with typed values, and encodes the result.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.adapter;
