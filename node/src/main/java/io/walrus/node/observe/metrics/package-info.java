/**
 * The node's meters, their export through Micrometer, and the short history that the console draws.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe.metrics;
