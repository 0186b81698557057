package io.walrus.cli.connection;

import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.ReadableEntries;
import io.walrus.protocol.RecordCommand;
import io.walrus.protocol.Reply;

/**
 * The number of entries among some offsets of a partition.
 *
 * @param isExact false if the number may include holes
 */
public record EntryCount(long entries, boolean isExact) {

    /**
     * Counts from a topic offset to the end of a range. A node is asked only if the partition's
     * STATE shows that it has holes. Never fails, since the range gives an upper bound.
     */
    public static Future<EntryCount> of(
            WalrusClient client,
            String partition,
            JsonObject state,
            ReadableEntries range,
            long from) {
        long atMost = range.lagAt(from);
        var bound = new EntryCount(atMost, atMost == 0 || !TopicStates.hasHoles(state));
        if (bound.isExact()) {
            return Future.succeededFuture(bound);
        }
        return client.send(new RecordCommand.Count(partition, Math.max(0, from), range.end()))
                .map(
                        reply ->
                                reply instanceof Reply.Json json
                                        ? in(ServerConnection.json(json))
                                        : bound)
                .otherwise(bound);
    }

    private static EntryCount in(JsonObject reply) {
        return new EntryCount(reply.getLong("entries"), reply.getBoolean("exact"));
    }
}
