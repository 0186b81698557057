/** The {@code walrus transaction} commands. This package is internal. */
package io.walrus.cli.transaction;
