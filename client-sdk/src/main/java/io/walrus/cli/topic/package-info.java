/**
 * The commands that create, inspect, configure and delete topics. {@code walrus topic} also offers
 * the commands of the packages {@code retention} and {@code transfer}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.topic;
