/**
 * The subcommands of {@code walrus store}. They belong to the node's jar, because they read the
 * formats that nodes write to an object store.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.command.store;
