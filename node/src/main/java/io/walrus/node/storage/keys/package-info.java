/**
 * The index of record keys, which each node derives from its own reads by key. Start at {@link
 * io.walrus.node.storage.keys.KeyIndex}.
 *
 * <p>This package is internal.
 */
package io.walrus.node.storage.keys;
