package io.walrus.client.common;

import io.vertx.core.Future;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;

/** Reports a request to the client's metrics, from now until its reply. */
@FunctionalInterface
public interface RequestMeter {

    RequestMeter NONE = (command, isLongPoll, reply) -> reply;

    Future<Reply> measure(Command command, boolean isLongPoll, Future<Reply> reply);
}
