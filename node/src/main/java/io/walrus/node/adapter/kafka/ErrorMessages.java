package io.walrus.node.adapter.kafka;

import java.lang.reflect.Method;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Message;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the error messages in a reply, and nothing else. Kafka's generated classes have no
 * common interface for them, but they all name the field {@code errorMessage}. Any thread may call.
 */
final class ErrorMessages {
    /** The setter of a structure's own message, and the getters of its message and its lists. */
    private record Accessors(Optional<Method> setter, List<Method> getters) {}

    private static final ClassValue<Accessors> ACCESSORS =
            new ClassValue<>() {
                @Override
                protected Accessors computeValue(Class<?> type) {
                    return accessorsOf(type);
                }
            };

    private ErrorMessages() {}

    static void rewrite(Message reply, UnaryOperator<String> change) {
        Accessors accessors = ACCESSORS.get(reply.getClass());
        for (Method getter : accessors.getters()) {
            Object value = invoke(getter, reply);
            if (value instanceof String message && !message.isEmpty()) {
                invoke(accessors.setter().orElseThrow(), reply, change.apply(message));
            } else if (value instanceof Collection<?> items) {
                for (Object item : items) {
                    if (item instanceof Message part) {
                        rewrite(part, change);
                    }
                }
            }
        }
    }

    /** A reply that has no message at any depth, such as that of a Fetch, is not searched. */
    private static Accessors accessorsOf(Class<?> type) {
        boolean hasMessages =
                type.isMemberClass()
                        || setterOf(type).isPresent()
                        || Stream.of(type.getClasses())
                                .anyMatch(part -> setterOf(part).isPresent());
        return new Accessors(
                setterOf(type),
                hasMessages
                        ? Stream.of(type.getMethods()).filter(ErrorMessages::isSearched).toList()
                        : List.of());
    }

    private static Optional<Method> setterOf(Class<?> type) {
        return Stream.of(type.getMethods())
                .filter(method -> method.getName().equals("setErrorMessage"))
                .findAny();
    }

    private static boolean isSearched(Method method) {
        return method.getName().equals("errorMessage")
                || (method.getParameterCount() == 0
                        && Collection.class.isAssignableFrom(method.getReturnType())
                        && !method.getName().equals("unknownTaggedFields"));
    }

    private static @Nullable Object invoke(Method accessor, Message target, Object... arguments) {
        try {
            return accessor.invoke(target, arguments);
        } catch (ReflectiveOperationException failure) {
            throw new IllegalStateException("cannot call " + accessor, failure);
        }
    }
}
