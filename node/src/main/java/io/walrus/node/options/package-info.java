/**
 * The options of a node, one row for each in {@link io.walrus.node.options.NodeOption}: its name in
 * the JSON configuration, default, range, flags, environment variable and description.
 *
 * <p>{@link io.walrus.node.options.OptionsText} reads the JSON configuration, {@link
 * io.walrus.node.options.OptionVariables} the environment. Both set the fields of a draft that the
 * caller passes in, so this package does not depend on {@code io.walrus.node.NodeOptions}. Any
 * thread may call; nothing here reads a file or the environment of the process by itself.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.options;
