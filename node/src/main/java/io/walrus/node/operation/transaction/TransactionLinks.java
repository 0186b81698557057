package io.walrus.node.operation.transaction;

import io.vertx.core.buffer.Buffer;
import io.walrus.node.operation.transaction.participant.TransactionJson;
import io.walrus.node.routing.PeerCall;
import io.walrus.node.routing.ReplyCodec;
import io.walrus.node.routing.ReplyCodecs;
import io.walrus.node.routing.Router;
import io.walrus.node.storage.format.StoredTopic;
import io.walrus.node.storage.producer.InTransaction.Marker;
import io.walrus.protocol.Reply;
import io.walrus.protocol.TransactionCommand;
import io.walrus.report.PartitionStatus;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Reaches coordinators and participants on this node or another one. */
public final class TransactionLinks {

    /** The reply to TXSTATE. */
    public static final ReplyCodec<PartitionStatus> STATUS = ReplyCodec.of(PartitionStatus.class);

    private final Router router;

    public TransactionLinks(Router router) {
        this.router = router;
    }

    /** The reply to TXCALL is an array of one value, because a bare number is not a valid reply. */
    public static <T> ReplyCodec<T> resultOf(Class<T> type) {
        return new ReplyCodec<>(
                value -> toReply(List.of(value)),
                reply -> type.cast(((Object[]) fromReply(reply, type.arrayType()))[0]));
    }

    <T> CompletionStage<T> call(String topic, CoordinatorRequest request, Class<T> type) {
        var call = new TransactionCommand.Call(topic, List.of(TransactionJson.encode(request)));
        return router.call(new StoredTopic(topic, 0), new PeerCall<>(call, resultOf(type)));
    }

    CompletionStage<Void> mark(StoredTopic topic, Marker marker) {
        var mark =
                new TransactionCommand.Mark(topic.name(), marker.transaction(), marker.commits());
        return router.call(topic, new PeerCall<>(mark, ReplyCodecs.DONE));
    }

    CompletionStage<PartitionStatus> status(StoredTopic topic) {
        var status = new TransactionCommand.Status(topic.name());
        return router.call(topic, new PeerCall<>(status, STATUS));
    }

    public static Reply toReply(Object value) {
        return new Reply.Json(TransactionJson.encode(value).toString());
    }

    private static <T> T fromReply(Reply reply, Class<T> type) {
        return TransactionJson.decode(Buffer.buffer(((Reply.Json) reply).text()), type);
    }
}
