/**
 * The reports of a node as records, such as the state of a topic and the health of the cluster.
 *
 * <p>Later releases add components to these records, so use their accessors rather than record
 * patterns. {@link io.walrus.report.ReportJson} converts a report to and from its JSON.
 */
package io.walrus.report;
