/**
 * Parsers for what a user types or pipes in: lines, times, durations and numbers. They check the
 * input before anything is sent to a server.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.input;
