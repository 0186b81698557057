/**
 * Changes the users, ACLs and quotas in the metadata.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.access;
