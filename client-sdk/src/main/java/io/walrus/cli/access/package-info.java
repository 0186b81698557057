/**
 * The commands {@code walrus user}, {@code walrus acl} and {@code walrus quota}, and the requests
 * with which they and backups read and change a cluster's policy.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.access;
