package io.walrus.client.bus;

import io.vertx.core.Handler;
import io.vertx.core.eventbus.DeliveryContext;
import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.Message;
import io.vertx.core.eventbus.MessageCodec;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Uses reflection to read what the public API of the Vert.x event bus does not expose. On the
 * module path that requires {@link #ADD_OPENS}, so every caller has a fallback.
 */
final class EventBusInternals {

    static final String ADD_OPENS =
            "--add-opens io.vertx.core/io.vertx.core.eventbus.impl=io.walrus.client";

    private EventBusInternals() {}

    /** Returns the object that holds the registered codecs. */
    static Object codecManager(EventBus eventBus) throws ReflectiveOperationException {
        return read(eventBus, "codecManager");
    }

    /** Returns the name of a message's codec, unless it is a built-in one or cannot be read. */
    static Optional<String> codecName(Message<?> message) {
        try {
            var codec = (MessageCodec<?, ?>) read(message, "messageCodec");
            return codec.systemCodecID() == -1 ? Optional.of(codec.name()) : Optional.empty();
        } catch (ReflectiveOperationException | RuntimeException inaccessible) {
            return Optional.empty();
        }
    }

    /**
     * Returns an opaque handle for each consumer in this process that is sure to receive what is
     * published to an address, or nothing if the consumers cannot be read. That excludes local
     * consumers of a clustered event bus, which the cluster manager does not know about.
     */
    static Optional<List<Object>> consumers(
            EventBus eventBus, String address, boolean isClustered) {
        try {
            var consumers = new ArrayList<Object>();
            if (((Map<?, ?>) read(eventBus, "handlerMap")).get(address)
                    instanceof Iterable<?> registered) {
                for (Object consumer : registered) {
                    if (!isClustered || !(Boolean) read(consumer, "localOnly")) {
                        consumers.add(consumer);
                    }
                }
            }
            return Optional.of(consumers);
        } catch (ReflectiveOperationException | RuntimeException inaccessible) {
            return Optional.empty();
        }
    }

    /** Returns whether one of the {@link #consumers} is known to have no demand. */
    static boolean isPaused(Object consumer) {
        try {
            return (Long) read(read(read(consumer, "handler"), "pending"), "demand") == 0;
        } catch (ReflectiveOperationException | RuntimeException inaccessible) {
            return false;
        }
    }

    /**
     * Adds an inbound interceptor in front of the application's own, so that it also sees the
     * messages that they drop. If that is not possible, it is added after them.
     */
    static void addFirstInboundInterceptor(
            EventBus eventBus, Handler<DeliveryContext<Object>> interceptor) {
        try {
            Field field = field(eventBus, "inboundInterceptors");
            VarHandle interceptors =
                    MethodHandles.privateLookupIn(field.getDeclaringClass(), MethodHandles.lookup())
                            .unreflectVarHandle(field);
            Object[] current;
            Object[] extended;
            do {
                current = (Object[]) interceptors.getVolatile(eventBus);
                extended = Arrays.copyOf(current, current.length + 1);
                System.arraycopy(current, 0, extended, 1, current.length);
                extended[0] = interceptor;
            } while (!interceptors.compareAndSet(eventBus, current, extended));
        } catch (ReflectiveOperationException | RuntimeException inaccessible) {
            eventBus.addInboundInterceptor(interceptor);
        }
    }

    private static Object read(Object owner, String name) throws ReflectiveOperationException {
        Field field = field(owner, name);
        field.setAccessible(true);
        return field.get(owner);
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        for (Class<?> type = owner.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.getName().equals(name)) {
                    return field;
                }
            }
        }
        throw new NoSuchFieldException(owner.getClass() + " has no field " + name);
    }
}
