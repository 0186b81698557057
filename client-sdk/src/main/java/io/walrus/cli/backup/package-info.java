/**
 * The commands for backups, snapshots and restores, and the files of a backup. The cluster
 * simulation runs these classes too.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.backup;
