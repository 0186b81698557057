package io.walrus.node.routing;

import io.walrus.metadata.TopicMetadata;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import java.util.EnumMap;
import java.util.Map;

/**
 * The route of each verb about a partition. A connection's request and a call from within this node
 * take the same one. The table is filled once, before the first request.
 */
public final class Routes {

    private static final Route<Reply> UNSUPPORTED =
            Route.small(ReplyCodecs.VERBATIM, Routes::refuse);

    private final Map<Verb, Route<?>> byVerb = new EnumMap<>(Verb.class);

    Routes() {}

    public void put(Verb verb, Route<?> route) {
        byVerb.put(verb, route);
    }

    public boolean has(Verb verb) {
        return byVerb.containsKey(verb);
    }

    /** A verb without a route gets one that refuses it. */
    public Route<?> of(Verb verb) {
        return byVerb.getOrDefault(verb, UNSUPPORTED);
    }

    private static void refuse(TopicMetadata topic, Call<Reply> call) {
        call.refuse(ErrorCode.UNSUPPORTED, "this server does not support " + call.request().verb());
    }
}
