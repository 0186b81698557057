/**
 * The {@code walrus cursor} commands, for named cursors and the shared cursor. A position is looked
 * up in each partition separately.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.cursor;
