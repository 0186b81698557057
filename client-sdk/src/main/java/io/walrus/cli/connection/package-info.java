/**
 * How a command finds its servers and talks to them: settings, profiles, and blocking calls on the
 * Java client.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.cli.connection;
