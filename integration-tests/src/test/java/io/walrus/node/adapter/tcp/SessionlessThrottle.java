package io.walrus.node.adapter.tcp;

import io.walrus.node.assembly.data.DataPlaneWiring;
import io.walrus.node.security.access.Identity;
import io.walrus.node.security.access.Quotas;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.Request;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/** Applies the quotas of an anonymous client to one connection, without an event loop. */
public final class SessionlessThrottle {

    private record Waiting(RequestBatch batch, Consumer<List<Command>> start) {}

    private final SessionThrottle throttle;
    private final Deque<Waiting> waiting = new ArrayDeque<>();

    public SessionlessThrottle(Quotas quotas, DataPlaneWiring node) {
        throttle =
                new SessionThrottle(quotas, node.verbs(), () -> Identity.ANONYMOUS, this::proceed);
    }

    /**
     * Starts one request, or several appends, as soon as the quota allows it.
     *
     * @param start gets the requests, in which a read may have a lower byte limit
     */
    public void admit(List<Command> requests, Consumer<List<Command>> start) {
        var batch =
                new RequestBatch(requests.get(0).verb().group(), List.<Request>copyOf(requests));
        waiting.add(new Waiting(batch, start));
        proceed();
    }

    /** Charges the entries of a reply. */
    public void onReply(Command request, Reply reply) {
        throttle.onReply(request, reply);
    }

    private void proceed() {
        while (!waiting.isEmpty() && throttle.admit(waiting.element().batch()) > 0) {
            Waiting next = waiting.remove();
            RequestBatch started = throttle.start(next.batch());
            next.start().accept(started.requests.stream().map(Command.class::cast).toList());
        }
    }
}
