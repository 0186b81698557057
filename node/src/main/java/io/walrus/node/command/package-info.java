/**
 * The commands of the runnable jar that start nodes or work on their files: {@code walrus node},
 * {@code dev}, {@code wal} and {@code token}, with what they print.
 *
 * <p>{@link io.walrus.node.command.NodeCommands} lists them for {@code io.walrus.node.NodeMain}. A
 * command runs on the caller's thread and blocks until it is done. It uses nodes through the public
 * API of {@code io.walrus.node}, which does not depend on this package.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.command;
