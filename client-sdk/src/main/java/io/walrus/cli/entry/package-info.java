/**
 * The commands that append and read entries: {@code put}, {@code get}, {@code tail} and {@code
 * fetch}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.entry;
