/**
 * The demonstration: {@code walrus demo} streams real files through three real nodes, kills a
 * leader halfway, and compares what comes back byte for byte.
 *
 * <p>{@link io.walrus.node.command.demo.DemoCommand} is the entry point; it runs on the caller's
 * thread and blocks, as a command does. It starts the nodes as child processes and uses them over
 * TCP through the client, and no other package of the node.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.command.demo;
