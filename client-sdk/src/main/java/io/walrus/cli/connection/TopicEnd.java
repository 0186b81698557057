package io.walrus.cli.connection;

import io.walrus.client.Place;
import io.walrus.report.TopicState;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The end of a topic or partition, and how many entries lie before it.
 *
 * @param place behind the last entry
 * @param state the topic's STATE, which counts the segments before that place
 */
public record TopicEnd(Place place, TopicState state) {

    private static final int TRIES_MAX = 10;

    /** The end of each partition, by name and in order. */
    public static Map<String, TopicEnd> ofEach(
            ServerConnection connection, TopicPartitions partitions) {
        Map<String, TopicState> states = partitions.states(connection);
        Map<String, TopicEnd> ends = new LinkedHashMap<>();
        TopicStates.pipelined(
                partitions.names(),
                connection.client()::end,
                (name, place) ->
                        ends.put(
                                name,
                                settled(connection, name, new TopicEnd(place, states.get(name)))));
        return ends;
    }

    /** Asks again if a segment ended between the two questions. */
    private static TopicEnd settled(ServerConnection connection, String topic, TopicEnd first) {
        TopicEnd end = first;
        for (int tries = 1; tries < TRIES_MAX && !end.isOfOneMoment(); tries++) {
            end = look(connection, topic);
        }
        return end;
    }

    private static TopicEnd look(ServerConnection connection, String topic) {
        TopicState state = connection.state(topic);
        Place place = ServerConnection.await(connection.client().end(topic));
        return new TopicEnd(place, state);
    }

    private boolean isOfOneMoment() {
        return state.currentSegment() == place.segment();
    }

    /** The node that leads the open segment; 0 if the server does not say. */
    public int leader() {
        return state.leaderNode();
    }

    /** How many entries the topic has. */
    public long entries() {
        return TopicStates.sealedEntries(state) + place.offset();
    }

    /** How many entries lie behind a place and can still be read. */
    public long entriesFrom(Place from) {
        return TopicStates.readable(state, place).lagAt(from.segment(), from.offset());
    }

    /** How many entries behind a place were removed, as far as the server remembers. */
    public long removedFrom(Place from) {

        long entries = 0;
        for (int segment = from.segment(); segment <= start().segment(); segment++) {
            long read = segment == from.segment() ? from.offset() : 0;
            long gone =
                    segment == start().segment()
                            ? start().offset()
                            : state.removedSegments().getOrDefault(segment, count(segment));
            entries += Math.max(0, gone - read);
            if (segment == state.firstSegment() - 1) {
                entries = Math.max(0, entries - state.removedHoles());
            }
        }
        return entries;
    }

    /**
     * Returns the place this many entries before the end, or the first place if there are fewer. An
     * {@linkplain TopicStates#isAbridged abridged} run counts as one segment.
     */
    public Place back(long entries) {
        long missing = entries;
        Place at = place;
        while (missing > at.offset() && has(at.segment() - 1)) {
            missing -= at.offset();
            at = new Place(at.segment() - 1, count(at.segment() - 1));
        }
        Place found = new Place(at.segment(), Math.max(0, at.offset() - missing));
        return found.compareTo(start()) >= 0 ? found : start();
    }

    /** The place of the oldest entry that can be read. */
    public Place start() {
        return TopicStates.start(state);
    }

    /** Older ones may have been removed. */
    private boolean has(int segment) {
        return segment >= state.firstSegment();
    }

    private long count(int segment) {
        return state.sealedSegments().getOrDefault(segment, 0L);
    }
}
