/**
 * The JSON documents that the backup commands exchange with the nodes, and store in snapshots.
 * {@link io.walrus.report.ReportJson} derives the keys from the records' components, so renaming a
 * component changes both the protocol and the format of backups.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal.backup;
