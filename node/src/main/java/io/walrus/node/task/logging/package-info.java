/**
 * Configures Logback for a process that runs a node, where nothing else has configured it.
 *
 * <p>{@link io.walrus.node.task.logging.NodeLogging} sends warnings to standard error, or the whole
 * log to a file. The commands call it when they start, and {@code io.walrus.node.QuietLogging}
 * calls it for a program that runs on the runnable jar. An embedded node never uses this package,
 * because Logback is an optional dependency of the library.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.task.logging;
