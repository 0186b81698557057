package io.walrus.cli.entry;

import io.walrus.cli.connection.EntryQueue;
import io.walrus.cli.connection.ServerConnection;
import io.walrus.cli.connection.TopicEnd;
import io.walrus.cli.connection.TopicStates;
import io.walrus.client.Place;
import io.walrus.client.TopicReaderOptions;
import io.walrus.client.WalrusClient;
import java.util.stream.Collectors;

/**
 * The last entries of a partition.
 *
 * @param count the number of entries from the start to the end, which may exceed the wanted number
 */
record LastEntries(Place start, long count) {

    /** Finds at least the wanted number of entries, unless the partition has fewer. */
    static LastEntries find(ServerConnection connection, String name, TopicEnd end, long wanted) {
        boolean hasLosses = !end.state().givenUpSegments().isEmpty();
        if (!hasLosses && !end.state().hasHoles()) {
            Place start = end.back(wanted);
            return new LastEntries(resolve(connection, name, end, start), end.entriesFrom(start));
        }
        WalrusClient client = connection.client();
        long startOffset = connection.retry(() -> client.offsets(name)).start();
        // Entries that were appended after the given end must not count.
        long endOffset = connection.retry(() -> client.topicOffset(name, end.place()));
        long topicId = end.state().topicId();
        var found = new LastEntries(end.place(), 0);
        long offset = endOffset;
        // Offsets may be holes, so ever larger ranges are read and counted.
        while (found.count < wanted && offset > startOffset) {
            long step = Math.max(wanted - found.count, endOffset - offset);
            long from = offset - Math.min(step, offset - startOffset);
            Place start = connection.retry(() -> client.locate(name, from));
            TopicReaderOptions added = EntryQueue.range(name, topicId, start, found.start);
            long count =
                    ServerConnection.await(
                            client.reader(name, added).collect(Collectors.counting()));
            found = new LastEntries(start, found.count + count);
            offset = from;
        }
        return found;
    }

    /** Only a node knows where the segments of an abridged run begin. */
    private static Place resolve(
            ServerConnection connection, String name, TopicEnd end, Place place) {
        if (!TopicStates.isAbridged(end.state(), place.segment())) {
            return place;
        }
        long offset =
                TopicStates.readable(end.state(), end.place())
                        .topicOffsetOf(place.segment(), place.offset());
        return connection.retry(() -> connection.client().locate(name, offset));
    }
}
