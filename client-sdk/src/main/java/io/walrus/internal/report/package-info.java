/**
 * The keys of the nodes' reports that are meant for the Java client alone. {@link
 * io.walrus.report.ReportJson} derives the keys from the records' components, so renaming a
 * component changes the protocol.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal.report;
