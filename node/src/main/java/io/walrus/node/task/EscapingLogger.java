package io.walrus.node.task;

import io.walrus.internal.ControlCharacters;
import java.util.Arrays;
import java.util.ResourceBundle;
import org.jspecify.annotations.Nullable;

/**
 * The logger of classes that quote clients. It escapes control characters in messages and their
 * parameters, so that a client cannot forge a line, whichever backend an application uses.
 */
public final class EscapingLogger implements System.Logger {

    private final System.Logger backend;

    private EscapingLogger(System.Logger backend) {
        this.backend = backend;
    }

    public static System.Logger named(String name) {
        return new EscapingLogger(System.getLogger(name));
    }

    @Override
    public String getName() {
        return backend.getName();
    }

    @Override
    public boolean isLoggable(Level level) {
        return backend.isLoggable(level);
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            @Nullable String message,
            @Nullable Throwable thrown) {
        if (isLoggable(level)) {
            backend.log(level, bundle, text(message), thrown);
        }
    }

    @Override
    public void log(
            Level level,
            @Nullable ResourceBundle bundle,
            @Nullable String format,
            Object @Nullable ... parameters) {
        if (isLoggable(level)) {
            backend.log(
                    level, bundle, text(format), parameters == null ? null : escaped(parameters));
        }
    }

    private static Object[] escaped(Object[] parameters) {
        return Arrays.stream(parameters)
                .map(one -> one instanceof Number ? one : text(one))
                .toArray();
    }

    private static String text(@Nullable Object value) {
        return ControlCharacters.escape(String.valueOf(value));
    }
}
