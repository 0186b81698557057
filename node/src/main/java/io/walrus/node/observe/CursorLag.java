package io.walrus.node.observe;

/**
 * How far a cursor is behind.
 *
 * @param topic the name of the topic, or of the partition if the topic has several
 * @param cursor its name, or {@link #SHARED}
 * @param segment where the cursor stands
 * @param offset where in that segment
 * @param lag entries from there to the end
 */
public record CursorLag(String topic, String cursor, int segment, long offset, long lag) {

    /** The shared cursor's name, which no named cursor can have. */
    static final String SHARED = "(shared)";
}
