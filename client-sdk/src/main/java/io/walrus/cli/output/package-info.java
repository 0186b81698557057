/**
 * What commands print: entries, tables, progress, errors and exit codes. Data goes to standard
 * output byte for byte, and everything else to standard error.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.output;
