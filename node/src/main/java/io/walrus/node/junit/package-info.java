/**
 * A JUnit 5 extension that runs a Walrus cluster for an application's tests.
 *
 * <p>{@link io.walrus.node.junit.WalrusExtension} runs the nodes in the test process, using the
 * public API of {@code io.walrus.node}, and blocks JUnit's thread until they have started. No other
 * package depends on JUnit, so the application must provide it as a test dependency.
 *
 * <p>The JUnit extension is part of {@code walrus-node}, with JUnit as a provided dependency. A
 * separate module would have to change whenever the node's options do.
 */
package io.walrus.node.junit;
