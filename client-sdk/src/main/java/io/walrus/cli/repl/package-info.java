/**
 * The prompt, with its history and completion. It runs the ordinary commands over one connection,
 * and also reads lines from a pipe.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.repl;
