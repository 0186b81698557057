/**
 * Decides when the cluster's feature level rises.
 *
 * <p>{@link io.walrus.node.operation.upgrade.Upgrades} is the only class of a running node that can
 * raise the level. Packages with background work must not depend on this one.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.upgrade;
