/**
 * Runs a simple request over a plain socket, without loading the option parser or Vert.x. Anything
 * unusual is left to the full command line.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.fastpath;
