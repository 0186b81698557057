package io.walrus.node.kafka.api;

import io.vertx.core.Context;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.RequestContext;

/**
 * A parsed request. Its records are slices of a heap array that is never reused, and that counts
 * against the node's budget for requests until the handler completes. Any thread may read it.
 *
 * @param context the header, and the client's address and principal
 * @param rights what the connection may do
 * @param eventLoop the event loop of the connection
 * @param connected whether the client is still connected
 */
public record KafkaRequest(
        RequestContext context,
        AbstractRequest body,
        KafkaRights rights,
        Context eventLoop,
        BooleanSupplier connected) {

    /** Returns the fields of the request, for example {@code data(FetchRequestData.class)}. */
    public <T extends ApiMessage> T data(Class<T> type) {
        return type.cast(body.data());
    }

    public short version() {
        return context.apiVersion();
    }

    public boolean isConnected() {
        return connected.getAsBoolean();
    }
}
