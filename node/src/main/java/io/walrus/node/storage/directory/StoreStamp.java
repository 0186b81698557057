package io.walrus.node.storage.directory;

/**
 * The store that last used a {@code log/} folder, and in which boot. A node writes it at every
 * start before it serves: first to {@code log/}, then to {@code metadata/}.
 */
public record StoreStamp(String clusterId, int nodeId, String storeId, long boot) {}
