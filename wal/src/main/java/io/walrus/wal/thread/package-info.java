/**
 * The engine's own threads, named after what they do. All disk access runs on them or is safe from
 * an interrupt of its caller. This package knows nothing of logs.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.wal.thread;
