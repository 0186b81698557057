/**
 * What every command builds on: the root command, the help, profiles, and the options that several
 * commands share.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.command;
