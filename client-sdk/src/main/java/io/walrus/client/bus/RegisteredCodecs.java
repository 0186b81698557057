package io.walrus.client.bus;

import io.vertx.core.eventbus.EventBus;
import io.vertx.core.eventbus.MessageCodec;
import java.lang.reflect.InvocationTargetException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Finds codecs among those of the durable bus and those of the Vert.x event bus. Vert.x has no
 * public API for listing its codecs, so they are read by reflection when a body needs one.
 */
final class RegisteredCodecs {

    private final EventBus eventBus;
    private final Map<String, MessageCodec<?, ?>> own = new ConcurrentHashMap<>();
    private final Map<Class<?>, MessageCodec<?, ?>> ownByType = new ConcurrentHashMap<>();

    RegisteredCodecs(EventBus eventBus) {
        this.eventBus = eventBus;
    }

    /**
     * Registers a codec for exactly this class. It takes precedence over those of the event bus.
     */
    void register(Class<?> type, MessageCodec<?, ?> codec) {
        MessageCodec<?, ?> sameName = own.get(codec.name());
        if (sameName != null
                && sameName != ownByType.get(type)
                && sameName.getClass() != codec.getClass()) {
            // A stored message names its codec, so one of the two would decode the other's bodies.
            throw new IllegalStateException(
                    "the codec name %s is already used by %s; each codec must have a unique name"
                            .formatted(codec.name(), sameName.getClass().getName()));
        }
        own.put(codec.name(), codec);
        ownByType.put(type, codec);
    }

    /** Returns the codec registered here for the body, or else that of the event bus. */
    MessageCodec<Object, Object> forBody(Object body) {
        MessageCodec<?, ?> known = ownByType.get(body.getClass());
        if (known != null) {
            return cast(known);
        }
        var types = new Class<?>[] {Object.class, String.class, boolean.class};
        return cast(call("lookupCodec", types, body, null, false));
    }

    /** Returns the codec with this name, which may be a built-in one. */
    MessageCodec<Object, Object> named(String name) {
        MessageCodec<?, ?> known = own.get(name);
        if (known != null) {
            return cast(known);
        }
        Object codec = call("getCodec", new Class<?>[] {String.class}, name);
        if (codec != null) {
            return cast(codec);
        }
        for (Object own : (Object[]) call("systemCodecs", new Class<?>[0])) {
            if (own != null && cast(own).name().equals(name)) {
                return cast(own);
            }
        }
        throw new IllegalArgumentException(
                "there is no codec named "
                        + name
                        + "; register it with the Vert.x event bus first");
    }

    @SuppressWarnings("unchecked")
    private static MessageCodec<Object, Object> cast(Object codec) {
        return (MessageCodec<Object, Object>) codec;
    }

    private Object call(String method, Class<?>[] types, Object... arguments) {
        try {
            Object codecs = EventBusInternals.codecManager(eventBus);
            return codecs.getClass().getMethod(method, types).invoke(codecs, arguments);
        } catch (InvocationTargetException refused) {
            throw refused.getCause() instanceof RuntimeException cause
                    ? cause
                    : new IllegalStateException(refused.getCause());
        } catch (ReflectiveOperationException | RuntimeException hidden) {
            throw new IllegalStateException(
                    "the codecs registered with the event bus cannot be read on the module path;"
                            + " register yours with DurableEventBus.registerCodec, or start Java"
                            + " with "
                            + EventBusInternals.ADD_OPENS,
                    hidden);
        }
    }
}
