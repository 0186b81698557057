package io.walrus.protocol.internal;

import io.walrus.protocol.Verb;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The part of a verb's row that decides where its requests go, and in which order. It has no
 * defaults, so a verb cannot be declared without these decisions.
 */
public record Routing(Scope scope, Order order, Lane lane) {

    /** What a request is about. */
    public enum Scope {
        /** The node that receives it, so a client never sends it to one of its own choice. */
        NODE,
        /** Neither one node nor one topic. */
        CLUSTER,
        /** All partitions of a topic at once, so it cannot name a single one. */
        TOPIC,
        /** The partition that it names. Some verbs also accept the name of a whole topic. */
        PARTITION
    }

    /** {@link Verb} is public, so an accessor there would make these types part of the API. */
    private static final Map<Verb, Routing> BY_VERB = new ConcurrentHashMap<>();

    public static Routing of(Verb verb) {
        return Objects.requireNonNull(BY_VERB.get(verb));
    }

    /** Only the constructor of {@link Verb} calls this. */
    public void assignTo(Verb verb) {
        if (BY_VERB.putIfAbsent(verb, this) != null) {
            throw new IllegalStateException("the routing of " + verb + " is declared in its row");
        }
    }
}
