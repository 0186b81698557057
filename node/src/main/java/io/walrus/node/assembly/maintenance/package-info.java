/**
 * The background jobs of the data plane.
 *
 * <p>{@link io.walrus.node.assembly.maintenance.Maintenance} passes timers and changes of the
 * metadata to the parts that have pending work. A new background job is started from there.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.assembly.maintenance;
