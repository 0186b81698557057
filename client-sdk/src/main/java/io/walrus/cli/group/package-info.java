/**
 * The {@code walrus group} commands, for work-queue groups and the consumer groups of Kafka.
 * Describing a topic also lists its Kafka groups through this package.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.group;
