/**
 * The {@code walrus} command line, with one class per command and a prompt that offers history and
 * completion.
 *
 * <p>The entry point is {@link io.walrus.cli.WalrusCommandLine}, to which the node's main class
 * adds its own commands. Commands block the calling thread and connect to servers over TCP, using
 * {@code io.walrus.client}. Entries are written to standard output byte for byte, and messages to
 * standard error. This package never exits the process or reads environment variables.
 *
 * <p>The commands themselves are in internal subpackages, by subject.
 */
package io.walrus.cli;
