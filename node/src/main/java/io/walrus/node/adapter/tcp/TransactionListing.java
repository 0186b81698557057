package io.walrus.node.adapter.tcp;

import io.vertx.core.Context;
import io.walrus.node.observe.page.ClientScope;
import io.walrus.node.observe.page.ClusterQuery;
import io.walrus.node.observe.page.TransactionPages;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.security.access.AccessGate;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.TransactionList;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.UnaryOperator;

/** Answers TXLIST and TXSHOW with the console's report, which is built on worker threads. */
final class TransactionListing {
    private TransactionListing() {}

    static CompletionStage<Reply> answer(
            Command command,
            ClusterQuery.Factory queries,
            AccessGate gate,
            Context context,
            UnaryOperator<String> translate) {
        Executor worker = task -> context.executeBlocking(Executors.callable(task), false);
        ClusterQuery query = queries.start(worker, new ClientScope(gate));
        var pages = new TransactionPages(query);
        CompletionStage<TransactionList> report =
                command instanceof TransactionCommand.Show show ? pages.show(show) : pages.oldest();
        CompletionStage<Reply> reply =
                report.thenApply(list -> translated(list, translate))
                        .thenApplyAsync(ReplyCodec.of(TransactionList.class)::encode, worker);
        return reply.whenComplete((page, failure) -> query.end());
    }

    /** A problem may quote another node's address. The names that clients chose must not change. */
    private static TransactionList translated(
            TransactionList list, UnaryOperator<String> translate) {
        return new TransactionList(
                list.total(),
                list.transactions(),
                list.problems().stream().map(translate).toList(),
                list.problemCount());
    }
}
