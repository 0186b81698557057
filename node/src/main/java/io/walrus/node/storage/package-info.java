/**
 * The segments and shared cursors that this node stores, on the log engine.
 *
 * <p>{@link io.walrus.node.storage.SegmentStore} is the entry point, and {@link
 * io.walrus.node.storage.StorageVerticle} opens and closes it. Each open segment has one writer,
 * which asks the {@link io.walrus.node.storage.write.WriteGate} before a write and again before its
 * ack. Any thread may call and no call blocks; callbacks run on storage and engine threads.
 *
 * <p>This package is internal and can change in any release.
 */
package io.walrus.node.storage;
