package io.walrus.node.adapter.verb;

import io.walrus.metadata.TopicMetadata;
import io.walrus.node.routing.Call;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.ReplySize;
import io.walrus.node.routing.Route;
import io.walrus.node.routing.Routes;
import io.walrus.node.task.Requester;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Verb;
import io.walrus.protocol.internal.Fields;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One row for each verb of the data plane, other than appends: its command, the node on which it
 * runs, its handler and the size of its reply. A row about a partition becomes one of the router's
 * {@link Routes}. The table is filled once, before the first request.
 */
public final class VerbTable {

    /** The handlers of one feature. */
    public interface Feature {
        void register(VerbTable verbs);
    }

    /** Decodes a request about a partition that exists, and runs its operation. */
    @FunctionalInterface
    interface Handler<C, T> {
        void handle(TopicMetadata partition, C command, Call<T> call);
    }

    /** Answers a request that is not routed. */
    @FunctionalInterface
    interface NodeHandler<C> {
        CompletionStage<Reply> answer(C command, boolean isPeer);
    }

    /** The row of a verb that is not routed. */
    @FunctionalInterface
    interface Unrouted {
        CompletionStage<Reply> answer(Command command, boolean isPeer, Requester requester);
    }

    private final Routes routes;
    private final Map<Verb, Unrouted> unrouted = new EnumMap<>(Verb.class);

    public VerbTable(Routes routes) {
        this.routes = routes;
    }

    /** Fails, and with it every test of a node, if a verb about a topic has no row. */
    public void fill(Feature... features) {
        for (Feature feature : features) {
            feature.register(this);
        }
        for (Verb verb : verbsOf(Command.OnTopic.class)) {
            boolean isElsewhere = verb.group() == Verb.Group.APPEND || verb == Verb.STATE;
            if (!isElsewhere && !routes.has(verb) && !unrouted.containsKey(verb)) {
                throw new IllegalStateException(
                        "expected a handler for " + verb + " in VerbTable, found none");
            }
        }
    }

    /** Adds a verb that runs on the leader of its partition. */
    <C extends Command.OnTopic, T> void onLeader(
            Class<C> kind,
            ReplyCodec<T> codec,
            BiFunction<TopicMetadata, C, CompletionStage<T>> here) {
        routed(kind, codec, (topic, it, call) -> call.onLeader(topic, () -> here.apply(topic, it)));
    }

    /** Adds a verb about a partition that any node can answer. */
    <C extends Command.OnTopic, T> void onAnyNode(
            Class<C> kind,
            ReplyCodec<T> codec,
            BiFunction<TopicMetadata, C, CompletionStage<T>> here) {
        routed(kind, codec, (topic, it, call) -> call.completeWith(here.apply(topic, it)));
    }

    /** Adds a verb whose operation chooses the node. */
    <C extends Command.OnTopic, T> void routed(
            Class<C> kind, ReplyCodec<T> codec, Handler<C, T> handler) {
        add(kind, codec, handler, ReplySize.SMALL);
    }

    /** Likewise, for a handler that builds the reply itself. */
    <C extends Command.OnTopic> void routed(Class<C> kind, Handler<C, Reply> handler) {
        routed(kind, ReplyCodecs.VERBATIM, handler);
    }

    /** Adds a verb that returns one entry. */
    <C extends Command.OnTopic> void readsOne(Class<C> kind, Handler<C, Reply> handler) {
        add(kind, ReplyCodecs.VERBATIM, handler, ReplySize.ONE_ENTRY);
    }

    /**
     * Adds a verb that returns entries up to a byte limit, which is lowered when memory is short.
     */
    <C extends Command.OnTopic> void reads(
            Class<C> kind,
            Handler<C, Reply> handler,
            ToIntFunction<C> bytesMax,
            BiFunction<C, Integer, C> limited) {
        add(kind, ReplyCodecs.VERBATIM, handler, ReplySize.of(kind, bytesMax, limited));
    }

    /** Adds a verb that may create its topic. */
    <C extends Command.OnTopic> void creates(Class<C> kind, BiConsumer<C, Call<Void>> change) {
        Route<Void> route = Route.creating(call -> change.accept(commandOf(kind, call), call));
        verbsOf(kind).forEach(verb -> routes.put(verb, route));
    }

    /** Adds a verb that runs where it arrives, and is not retried. */
    <C extends Command> void unrouted(Class<C> kind, NodeHandler<C> handler) {
        for (Verb verb : verbsOf(kind)) {
            unrouted.put(
                    verb,
                    (command, isPeer, requester) ->
                            handler.answer(withoutFields(kind, command), isPeer));
        }
    }

    /**
     * Likewise, for a handler that is given the {@linkplain Requester#chargedUser charged user}.
     */
    <C extends Command> void charged(
            Class<C> kind, BiFunction<C, String, CompletionStage<Reply>> handler) {
        for (Verb verb : verbsOf(kind)) {
            unrouted.put(
                    verb,
                    (command, isPeer, requester) ->
                            handler.apply(withoutFields(kind, command), requester.chargedUser()));
        }
    }

    /** Likewise, for a handler that is given the request's fields. */
    <C extends Command> void withFields(
            Class<C> kind, BiFunction<C, Fields, CompletionStage<Reply>> handler) {
        for (Verb verb : verbsOf(kind)) {
            unrouted.put(
                    verb,
                    (command, isPeer, requester) ->
                            handler.apply(withoutFields(kind, command), Fields.of(command)));
        }
    }

    private static <C> C withoutFields(Class<C> kind, Command command) {
        return kind.cast(Fields.NONE.on(command));
    }

    @Nullable Unrouted unroutedHandlerOf(Verb verb) {
        return unrouted.get(verb);
    }

    private <C, T> void add(
            Class<C> kind, ReplyCodec<T> codec, Handler<C, T> handler, ReplySize size) {
        Route.Operation<T> decoding =
                (topic, call) -> handler.handle(topic, commandOf(kind, call), call);
        verbsOf(kind).forEach(verb -> routes.put(verb, new Route<>(codec, size, decoding)));
    }

    private static <C> C commandOf(Class<C> kind, Call<?> call) {
        return kind.cast(call.request().command());
    }

    private static List<Verb> verbsOf(Class<?> kind) {
        return Stream.of(Verb.values()).filter(verb -> kind.isAssignableFrom(verb.kind())).toList();
    }
}
