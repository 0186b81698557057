/**
 * The commands that inspect and administer the cluster and its members. They also work with nodes
 * that report no health of their own.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.cluster;
