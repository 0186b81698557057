/**
 * The routes of the HTTP API: lists and details of nodes, topics, groups and transactions across
 * the cluster.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe.page;
