/**
 * The {@code walrus transaction} commands, which list, describe and abort unfinished transactions.
 * They print the same report as the console.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.transaction;
