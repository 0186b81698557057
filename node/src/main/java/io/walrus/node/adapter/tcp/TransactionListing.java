package io.walrus.node.adapter.tcp;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.vertx.core.Context;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.TransactionPages;
import io.walrus.node.security.access.AccessGate;
import io.walrus.node.security.access.Right;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import java.util.LinkedHashMap;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;

/** Answers TXLIST and TXSHOW with the console's report, which is built on worker threads. */
final class TransactionListing {
    private record TokenScope(AccessGate gate) implements ClusterQuery.Scope {
        @Override
        public boolean seesAll() {
            return gate.maySeeAll();
        }

        @Override
        public boolean sees(String topic) {
            return gate.may(Right.READ, topic);
        }

        @Override
        public boolean owns(String transactionalId) {
            return gate.mayUseTransactionalId(transactionalId);
        }
    }

    private static final SnakeCaseStrategy SNAKE_CASE = new SnakeCaseStrategy();

    private TransactionListing() {}

    static CompletionStage<Reply> answer(
            Command command, ClusterQuery.Factory queries, AccessGate gate, Context context) {
        Executor worker = task -> context.executeBlocking(Executors.callable(task), false);
        ClusterQuery query = queries.start(worker, new TokenScope(gate));
        var pages = new TransactionPages(query);
        CompletionStage<ObjectNode> report =
                command instanceof TransactionCommand.Show show ? pages.show(show) : pages.oldest();
        CompletionStage<Reply> reply =
                report.thenApplyAsync(
                        page -> new Reply.Json(inSnakeCase(query.withProblems(page)).toString()),
                        worker);
        return reply.whenComplete((page, failure) -> query.end());
    }

    /** The keys of the wire protocol are in snake case, unlike those of the HTTP API. */
    private static JsonNode inSnakeCase(JsonNode json) {
        json.forEach(TransactionListing::inSnakeCase);
        if (json instanceof ObjectNode object) {
            var renamed = new LinkedHashMap<String, JsonNode>();
            object.properties()
                    .forEach(
                            field ->
                                    renamed.put(
                                            SNAKE_CASE.translate(field.getKey()),
                                            field.getValue()));
            object.removeAll().setAll(renamed);
        }
        return json;
    }
}
