/**
 * The {@code walrus bench} commands and their reports. The load itself comes from {@code
 * io.walrus.cli.load}.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.bench;
