/**
 * The boundary to the log engine: its streams, its failures and their meaning for an append, and
 * the state of the disk.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage.engine;
