package io.walrus.client.bus;

import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.MultiMap;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.eventbus.DeliveryOptions;
import io.vertx.core.eventbus.MessageCodec;
import io.walrus.client.GroupWorker;
import io.walrus.client.TakenEntry;
import io.walrus.client.TopicGroup;
import io.walrus.client.WalrusClient;
import io.walrus.client.bus.BusEntry.Target;
import io.walrus.internal.RightsProbe;
import io.walrus.protocol.GroupCommand;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An event bus that stores its messages. A consumer that starts later, or restarts after a crash,
 * receives the messages that arrived in the meantime.
 *
 * <p>The future returned by {@link #send} or {@link #publish} completes when the message is
 * durable, and fails in the same ways as the futures of {@link WalrusClient}. Delivery is at least
 * once: a message is redelivered until a consumer acknowledges it or it becomes a dead letter.
 *
 * <p>The durable bus shares its codecs with the Vert.x event bus, but not its addresses or
 * interceptors. Use a {@linkplain #bridge bridge} to connect the two. Messages are traced according
 * to the {@linkplain io.walrus.client.WalrusClientOptions#setTracingPolicy policy of the client}.
 *
 * <p>This class is thread-safe. Closing the client stops all consumers.
 *
 * <p>The bus uses only the headers and the codec name from {@code DeliveryOptions}; the timeout and
 * the tracing policy are those of the client. It does not run the interceptors of the Vert.x event
 * bus.
 *
 * <p>An address uses all partitions of its topic. {@code DurableEventBusOptions.setPartitions} sets
 * their number for the topics that the bus creates.
 *
 * <p>If {@code encodeToWire} throws, {@code send} and {@code publish} throw an {@code
 * IllegalArgumentException}, and a request through the bridge fails. The same happens if it writes
 * nothing, unless that decodes to an equal body or the class has no fields. A null body is stored
 * without calling the codec, but a delivery fails if {@code decodeFromWire} returns null. A {@code
 * Serializable} or {@code ClusterSerializable} body must be allowed by the event bus's checker, as
 * on a clustered event bus.
 */
@SuppressWarnings("exports")
public final class DurableEventBus {

    /** The name of the group that distributes the sent messages of an address. */
    public static final String WORKERS = "workers";

    /**
     * The header that holds a message's key, which is stored as the record key and decides the
     * partition. If {@link DurableEventBusOptions#getGroup} enables ordering by key, a message is
     * delivered only after all earlier messages with the same key have been acknowledged or have
     * become dead letters.
     */
    public static final String KEY = BusEntry.KEY;

    /**
     * The header that delays a message by a number of milliseconds. It is not stored with the
     * message. See {@link DurableDeliveryOptions#setDelay}.
     */
    public static final String DELAY = "walrus-delay-millis";

    /**
     * The header that delays a message until a time in ISO-8601 format. It is not stored with the
     * message. See {@link DurableDeliveryOptions#setNotBefore}.
     */
    public static final String NOT_BEFORE = "walrus-not-before";

    private final Vertx vertx;
    private final WalrusClient client;
    private final DurableEventBusOptions options;
    private final MessageBodies bodies;
    private final AddressWriter writer;

    private DurableEventBus(Vertx vertx, WalrusClient client, DurableEventBusOptions options) {
        this.vertx = vertx;
        this.client = client;
        this.options = options;
        this.bodies = new MessageBodies(vertx.eventBus());
        this.writer = new AddressWriter(client, options.getPartitions(), System::nanoTime);
    }

    /**
     * Creates a bus that uses the given client. The caller remains responsible for closing the
     * client.
     */
    public static DurableEventBus create(
            Vertx vertx, WalrusClient client, DurableEventBusOptions options) {
        return new DurableEventBus(vertx, client, new DurableEventBusOptions(options));
    }

    /**
     * Returns the topic that stores the messages of an address. It has the same name, except that
     * characters which are not allowed in a topic name are escaped.
     */
    public static String topicOf(String address) {
        return AddressTopic.of(address);
    }

    /**
     * Registers a codec for bodies of exactly this class. This is needed only on the module path;
     * otherwise, codecs that are registered with the Vert.x event bus are found automatically.
     *
     * @throws IllegalStateException if a different codec already has the same name
     */
    public <T> DurableEventBus registerCodec(Class<T> type, MessageCodec<T, ?> codec) {
        bodies.register(type, codec);
        return this;
    }

    /** Sends a message to one {@linkplain #consumer(String, Function) consumer} of the address. */
    public Future<Void> send(String address, @Nullable Object body) {
        return send(address, body, new DeliveryOptions());
    }

    /**
     * Sends a message with the headers and codec name of the given options. The other options are
     * ignored: the client's request timeout limits the wait, and consumers in any process can
     * receive the message.
     *
     * @throws IllegalArgumentException if there is no codec for the body, or if the codec's {@code
     *     encodeToWire} throws or is a stub that writes nothing, or if a header that delays the
     *     message is invalid
     */
    public Future<Void> send(String address, @Nullable Object body, DeliveryOptions options) {
        return write(Target.WORKER, address, body, options);
    }

    /**
     * Publishes a message to every {@linkplain #consumer(String, String, Function) subscriber} of
     * the address.
     */
    public Future<Void> publish(String address, @Nullable Object body) {
        return publish(address, body, new DeliveryOptions());
    }

    /**
     * Publishes a message with the headers and codec name of the given options. The other options
     * are ignored: the client's request timeout limits the wait, and consumers in any process can
     * receive the message.
     *
     * @throws IllegalArgumentException if there is no codec for the body, or if the codec's {@code
     *     encodeToWire} throws or is a stub that writes nothing, or if a header that delays the
     *     message is invalid
     */
    public Future<Void> publish(String address, @Nullable Object body, DeliveryOptions options) {
        return write(Target.SUBSCRIBERS, address, body, options);
    }

    private Future<Void> write(
            Target target, String address, @Nullable Object body, DeliveryOptions how) {
        MessageBodies.Encoded encoded = bodies.encode(body, how.getCodecName());
        MultiMap headers = MultiMap.caseInsensitiveMultiMap();
        if (how.getHeaders() != null) {
            headers.addAll(how.getHeaders());
        }
        long notBefore = DurableDeliveryOptions.takeNotBefore(headers, System.currentTimeMillis());
        var entry = new BusEntry(encoded.codec(), target, headers, encoded.body());
        return writer.write(topicOf(address), entry.toRecord(notBefore));
    }

    /**
     * Registers a handler for the messages that are sent to an address. Each message goes to one of
     * the address's consumers, in any process.
     *
     * <p>The message is acknowledged if the handler's future succeeds. It is redelivered if the
     * future fails or the handler throws. The handler can also call {@link DurableMessage#reply} or
     * {@link DurableMessage#fail}, and must do so if it returns null. The first outcome counts.
     *
     * <p>The handler runs on the caller's context, which is duplicated for each message. The
     * consumer is closed automatically when the caller's verticle is undeployed.
     *
     * @return a future that completes when the consumer has started; closing the worker waits for
     *     the messages in flight
     */
    public <T> Future<GroupWorker> consumer(
            String address, Function<DurableMessage<T>, Future<?>> handler) {
        return work(address, WORKERS, Target.WORKER, handler);
    }

    /**
     * Registers a handler for the messages that are published to an address. Every subscriber
     * receives every message. Handlers with the same subscriber name share the messages, even
     * across processes.
     *
     * @param subscriber a name of 1 to 64 characters from {@code A-Z a-z 0-9 . _ -}, under which
     *     the cluster stores the subscriber's progress
     * @param handler see {@link #consumer(String, Function)}
     */
    public <T> Future<GroupWorker> consumer(
            String address, String subscriber, Function<DurableMessage<T>, Future<?>> handler) {
        checkSubscriber(subscriber);
        return work(address, subscriber, Target.SUBSCRIBERS, handler);
    }

    /**
     * Starts copying messages between the Vert.x event bus and this bus.
     *
     * @return a future that completes when the bridge has started
     * @throws IllegalArgumentException if an address or the subscriber name is invalid, or if
     *     messages could loop
     */
    public Future<EventBusBridge> bridge(EventBusBridgeOptions options) {
        return EventBusBridge.start(vertx, this, new EventBusBridgeOptions(options));
    }

    static void checkSubscriber(String subscriber) {
        if (subscriber.equals(WORKERS)) {
            throw new IllegalArgumentException(
                    "the subscriber name "
                            + WORKERS
                            + " is reserved for sent messages; choose another");
        }
        // The command's constructor checks the name of the group.
        new GroupCommand.State("topic", subscriber);
    }

    boolean hasDefaultCodec(Object body) {
        return bodies.hasDefaultCodec(body);
    }

    private <T> Future<GroupWorker> work(
            String address,
            String name,
            Target target,
            Function<DurableMessage<T>, Future<?>> handler) {
        Objects.requireNonNull(handler, "handler");
        String topic = topicOf(address);
        TopicGroup group = client.group(topic, name);
        Context context = vertx.getOrCreateContext();
        Supplier<GroupWorker> work =
                () ->
                        group.work(
                                options.getWorker(),
                                taken -> handle(address, target, taken, handler));
        Promise<GroupWorker> started = Promise.promise();
        // An invalid dead-letter topic fails the future, before anything is created.
        Future.succeededFuture(options.getGroup())
                .map(asked -> RightsProbe.toConsume(topic, name, asked.getDeadLetters()))
                .compose(
                        probe -> TopicCreation.topic(client, topic, options.getPartitions(), probe))
                .compose(exists -> TopicCreation.group(group, options.getGroup()))
                .onFailure(started::fail)
                .onSuccess(created -> context.runOnContext(turn -> started.complete(work.get())));
        return started.future();
    }

    private <T> Future<?> handle(
            String address,
            Target target,
            TakenEntry taken,
            Function<DurableMessage<T>, Future<?>> handler) {
        BusEntry entry = BusEntry.read(taken.record());
        if (entry.target() != target && entry.target() != Target.ALL) {
            return Future.succeededFuture();
        }
        @SuppressWarnings("unchecked")
        T body = (T) bodies.decode(entry.codec(), entry.body());
        var message =
                new DurableMessage<>(
                        address,
                        entry.headers(),
                        body,
                        entry.codec(),
                        target == Target.WORKER,
                        taken);
        return message.dispatch(handler, vertx.getOrCreateContext());
    }
}
