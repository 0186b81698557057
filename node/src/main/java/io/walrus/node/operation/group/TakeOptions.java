package io.walrus.node.operation.group;

/**
 * What a worker asks for when it takes entries.
 *
 * @param asRecords whether it gets stored records instead of plain payloads
 */
public record TakeOptions(int maxEntries, int maxBytes, int holdMillis, boolean asRecords) {}
