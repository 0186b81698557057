/**
 * The API for running a Walrus node inside an application.
 *
 * <p>{@link io.walrus.node.WalrusNode} starts and stops a node in a Vert.x application, and {@link
 * io.walrus.node.NodeVerticle} does the same as a deployable verticle. Both are configured with
 * {@link io.walrus.node.NodeOptions}. {@link io.walrus.node.LocalCluster} runs several nodes in one
 * process, and {@link io.walrus.node.NodeMain} is the main class of the runnable jar. The API may
 * be called from any thread. Only the main class and {@code LocalCluster.create} block.
 */
package io.walrus.node;
