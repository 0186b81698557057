package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.ReplyException;
import io.vertx.core.eventbus.ReplyFailure;
import io.walrus.client.Place;
import io.walrus.client.TakenEntry;
import io.walrus.protocol.StoredRecord;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A message from a {@link DurableEventBus}. It is redelivered until it is acknowledged.
 *
 * <p>The sender does not wait for a reply: it was notified when the message became durable, and may
 * no longer be running. The message therefore has no reply address, and the body of a reply is
 * discarded. Any thread may reply to the message or fail it.
 *
 * <p>The first outcome counts. If a handler replies and then throws, the message stays
 * acknowledged, and the exception goes to the context's exception handler. You can reuse an event
 * bus handler that always replies by wrapping it: {@code message -> { handler.handle(message);
 * return null; }}.
 *
 * <p>Replying with a {@code ReplyException}, as service proxies do, fails the message. A dead
 * letter records the code and text of the failure. Closing a consumer waits for the messages whose
 * handler returned null.
 *
 * <h2>Stored format</h2>
 *
 * <p>An entry is one line of JSON with these fields, a line feed, and the body:
 *
 * <ul>
 *   <li>{@code codec}: The name of the body's codec. With {@code string}, {@code jsonobject},
 *       {@code jsonarray}, {@code int}, {@code long}, {@code short}, {@code byte}, {@code double},
 *       {@code float}, {@code boolean} and {@code char}, the body is text. With {@code buffer} and
 *       {@code bytearray} it is raw bytes, and with {@code null} it is empty. Any other codec uses
 *       its own wire format.
 *   <li>{@code send}: {@code true} for a sent message and {@code false} for a published one. An
 *       entry without this field or without an envelope counts as both, and therefore crosses the
 *       bridge twice.
 *   <li>{@code key}: A copy of the record key, which you can omit. It is the older form of a key,
 *       which {@code KeyedEntry} reads and writes. The bus writes only this form if the node does
 *       not report that records are enabled, or if the message is too large for both.
 *   <li>{@code headers}: An object that maps each header name to a string, or to an array of
 *       strings if the header has several values.
 * </ul>
 *
 * <p>Other fields are reserved. A Kafka consumer sees a message's key as the record's key, and
 * finds its headers in the value.
 *
 * <p>A record from any client, such as a Kafka producer, also arrives as a message. Its value is
 * read as described above, and a null value is a null body. Its headers become message headers, and
 * its key becomes the header {@code key}. Both are decoded as UTF-8, and a null header value
 * becomes an empty string. The message's {@code stored()} method returns the original record.
 */
@SuppressWarnings("exports")
public final class DurableMessage<T> implements Message<T> {

    private final String address;
    private final MultiMap headers;
    private final T body;
    private final String codecName;
    private final boolean isSend;
    private final TakenEntry entry;
    private final Promise<Void> answer = Promise.promise();

    DurableMessage(
            String address,
            MultiMap headers,
            T body,
            String codecName,
            boolean isSend,
            TakenEntry entry) {
        this.address = address;
        this.headers = headers;
        this.body = body;
        this.codecName = codecName;
        this.isSend = isSend;
        this.entry = entry;
    }

    /** Returns the message's key, which is also the header {@link DurableEventBus#KEY}, or null. */
    public @Nullable String key() {
        return headers.get(DurableEventBus.KEY);
    }

    /**
     * Returns the message's offset in its partition. It is the same for every delivery, and
     * together with {@link #partition} it is unique until the topic is deleted, so it can be used
     * to detect duplicates.
     *
     * @return the offset, or {@link StoredRecord#NO_OFFSET} if the node does not know it; {@link
     *     #place} is always known
     */
    public long topicOffset() {
        return entry.topicOffset();
    }

    /**
     * Returns the message's segment and its offset in that segment. Prefer {@link #topicOffset}.
     */
    public Place place() {
        return entry.place();
    }

    /** Returns the number of the message's partition, starting at 0. */
    public int partition() {
        return entry.partition();
    }

    /**
     * Returns the record that holds the message, with its timestamp. Use it for a key or header
     * that is not text.
     */
    public StoredRecord stored() {
        return entry.stored();
    }

    /** Returns the number of this delivery, starting at 1. */
    public int deliveries() {
        return entry.deliveries();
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

    /** Always returns null. */
    @Override
    public String replyAddress() {
        return null;
    }

    @Override
    public boolean isSend() {
        return isSend;
    }

    /**
     * Acknowledges the message and discards the reply. As in Vert.x, a reply that is a {@link
     * ReplyException} is a failure instead, with the same effect as {@link #fail}.
     */
    @Override
    public void reply(Object reply, DeliveryOptions options) {
        if (reply instanceof ReplyException failure) {
            answer.tryFail(failure);
        } else {
            answer.tryComplete();
        }
    }

    /**
     * Not supported, because the sender is not listening. Returns a failed future and does not
     * acknowledge the message. A {@link ReplyException} still fails the message.
     */
    @Override
    public <R> Future<Message<R>> replyAndRequest(Object reply, DeliveryOptions options) {
        if (reply instanceof ReplyException failure) {
            answer.tryFail(failure);
        }
        return Future.failedFuture(
                new UnsupportedOperationException(
                        "the sender of a durable message does not wait for a reply; send a new"
                                + " message to an address that it consumes instead"));
    }

    /**
     * Fails the message. It is redelivered, or becomes a dead letter if this was its last delivery.
     * The dead letter records the code and the text.
     */
    @Override
    public void fail(int failureCode, String message) {
        answer.tryFail(new ReplyException(ReplyFailure.RECIPIENT_FAILURE, failureCode, message));
    }

    /** Returns the name of the codec that decoded the body. */
    String codecName() {
        return codecName;
    }

    /** Calls the handler. The first outcome counts: a reply, a failure, or the handler's result. */
    Future<Void> dispatch(Function<DurableMessage<T>, Future<?>> handler, Context context) {
        try {
            Future<?> handled = handler.apply(this);
            if (handled != null) {
                handled.onComplete(done -> answer.tryComplete(), answer::tryFail);
            }
        } catch (RuntimeException | Error thrown) {
            if (!answer.tryFail(thrown)) {
                // The reply stands, and the exception is reported as Vert.x would report it.
                context.runOnContext(
                        turn -> {
                            throw thrown;
                        });
            }
        }
        return answer.future();
    }
}
