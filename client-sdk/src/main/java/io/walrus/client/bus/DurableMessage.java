package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.walrus.client.Place;

/**
 * A message of a {@link DurableEventBus}, which comes again until it is acknowledged.
 *
 * <p>Nobody waits for a reply: its sender was told when the message was durable, and may be gone.
 * So a reply's body goes nowhere, and there is no reply address. Any thread may call.
 */
public final class DurableMessage<T> implements Message<T> {

    private final String address;
    private final MultiMap headers;
    private final T body;
    private final boolean isSend;
    private final Place place;
    private final int deliveries;
    private final Promise<Void> answer = Promise.promise();

    DurableMessage(
            String address, MultiMap headers, T body, boolean isSend, Place place, int deliveries) {
        this.address = address;
        this.headers = headers;
        this.body = body;
        this.isSend = isSend;
        this.place = place;
        this.deliveries = deliveries;
    }

    /**
     * Where the message is in its topic: the same for each delivery, and unique until the topic is
     * deleted.
     */
    public Place place() {
        return place;
    }

    /** How often the message has come, this time included, from 1. */
    public int deliveries() {
        return deliveries;
    }

    @Override
    public String address() {
        return address;
    }

    @Override
    public MultiMap headers() {
        return headers;
    }

    @Override
    public T body() {
        return body;
    }

    /** Always null. */
    @Override
    public String replyAddress() {
        return null;
    }

    @Override
    public boolean isSend() {
        return isSend;
    }

    /** Acknowledges the message, which never comes again; the reply itself goes nowhere. */
    @Override
    public void reply(Object reply, DeliveryOptions options) {
        answer.tryComplete();
    }

    /** Not possible: the future fails, and the message is not acknowledged by it. */
    @Override
    public <R> Future<Message<R>> replyAndRequest(Object reply, DeliveryOptions options) {
        return Future.failedFuture(
                new UnsupportedOperationException(
                        "nobody waits for the reply to a durable message; send a message to an"
                                + " address of the sender instead"));
    }

    /** Gives the message back: it comes again, or is a dead letter after its last delivery. */
    @Override
    public void fail(int failureCode, String message) {
        answer.tryFail(new ReplyException(ReplyFailure.RECIPIENT_FAILURE, failureCode, message));
    }

    /** The first answer counts: the handler's, a reply, or a failure. */
    Future<Void> answer(Future<?> handled) {
        if (handled != null) {
            handled.onComplete(done -> answer.tryComplete(), answer::tryFail);
        }
        return answer.future();
    }
}
