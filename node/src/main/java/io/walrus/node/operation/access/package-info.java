/**
 * Lists, validates and changes the users, ACLs and quotas in the metadata, for both protocols.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.operation.access;
