/**
 * The recent events that the console shows, which are derived from the changes of the metadata.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.observe.event;
