/**
 * The node's side of backups: it describes partitions, returns their stored entries, and restores
 * both. The command line decides what to copy and writes the files.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.backup;
