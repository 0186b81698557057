package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.vertx.core.json.DecodeException;
import io.walrus.internal.Policy;
import io.walrus.node.operation.access.PolicyRequests;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.segment.RefusedException;
import io.walrus.protocol.Command;
import io.walrus.protocol.ErrorCode;
import io.walrus.protocol.Reply;
import io.walrus.report.ReportJson;
import io.walrus.text.JsonText;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** Decodes and answers POLICY, POLSET and POLCHECK on worker threads. */
final class PolicyHandlers {
    private PolicyHandlers() {}

    static CompletionStage<Reply> answer(
            Command command, ProtocolVerticle.Services services, AccessGate gate, Context context) {
        Executor worker = task -> context.executeBlocking(Executors.callable(task), false);
        var requests = new PolicyRequests(services.metadata(), services.access(), gate, worker);
        return CompletableFuture.completedStage(command)
                .thenComposeAsync(started -> answer(started, requests), worker);
    }

    /** Call it on a worker. A malformed request throws. */
    static CompletionStage<Reply> answer(Command command, PolicyRequests requests) {
        return run(command, requests).thenApply(ReplyCodecs::report);
    }

    private static CompletionStage<? extends Record> run(Command command, PolicyRequests requests) {
        if (command instanceof Command.ListPolicy list) {
            return requests.list(decode(list.json(), Policy.Query.class));
        }
        if (command instanceof Command.SetPolicy set) {
            return requests.change(decode(set.json(), Policy.Change.class));
        }
        return requests.check(
                decode(((Command.CheckPolicy) command).json(), Policy.Question.class));
    }

    private static <R extends Record> R decode(String json, Class<R> type) {
        try {
            return ReportJson.read(JsonText.parseObject(json), type);
        } catch (DecodeException malformed) {
            // The cause quotes the request, which may contain a password.
            throw new RefusedException(
                    ErrorCode.BAD_REQUEST,
                    "expected a JSON object with the keys and types that the protocol defines for this request");
        }
    }
}
