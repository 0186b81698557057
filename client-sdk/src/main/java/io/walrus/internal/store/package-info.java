/**
 * Stores the objects of backups and tiered topics in a directory or a bucket. Both implement one
 * blocking interface.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.internal.store;
