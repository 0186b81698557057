/**
 * The open log: wires the other packages together, opens and closes them, and has the operations
 * that concern more than one of them, such as sealing and deleting streams, retention and cursors.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.engine;
