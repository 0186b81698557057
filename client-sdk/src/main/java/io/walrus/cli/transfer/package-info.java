/**
 * Exports a topic to a file of JSON lines, and imports such a file. Both can be resumed. An import
 * saves its progress before each batch, so that no entry is stored twice.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.transfer;
