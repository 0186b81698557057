package io.walrus.client;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.TreeNode;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.databind.ObjectWriter;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reports the class and the place of each object while a value is written. Strings count too,
 * because an enum or a date may stand where an interface is declared.
 */
final class JacksonWatcher extends JsonGeneratorDelegate {

    private final BiConsumer<Class<?>, JsonStreamContext> listener;

    private JacksonWatcher(JsonGenerator target, BiConsumer<Class<?>, JsonStreamContext> listener) {
        super(target, false);
        this.listener = listener;
    }

    static Buffer write(
            ObjectWriter writer, Object value, BiConsumer<Class<?>, JsonStreamContext> listener)
            throws IOException {
        var json = new BufferOutput();
        try (var watcher = new JacksonWatcher(writer.createGenerator(json), listener)) {
            listener.accept(value.getClass(), watcher.getOutputContext());
            writer.writeValue(watcher, value);
        }
        return json.written();
    }

    /** Whether the fields of this class's objects are declared, unlike those of a map or a tree. */
    static boolean isBean(Class<?> type) {
        return type != String.class
                && !Map.class.isAssignableFrom(type)
                && !TreeNode.class.isAssignableFrom(type);
    }

    @Override
    public void writeStartObject(@Nullable Object value) throws IOException {
        if (value != null) {
            listener.accept(value.getClass(), getOutputContext());
        }
        super.writeStartObject(value);
    }

    /** An unwrapped object has no start of its own. */
    @Override
    @SuppressWarnings("ReferenceEquality") // Jackson assigns the object that it has just started.
    public void assignCurrentValue(@Nullable Object value) {
        if (value != null && value != currentValue() && getOutputContext().inObject()) {
            listener.accept(value.getClass(), getOutputContext().getParent());
        }
        super.assignCurrentValue(value);
    }

    @Override
    public void writeString(String text) throws IOException {
        listener.accept(String.class, getOutputContext());
        super.writeString(text);
    }

    @Override
    public void writeString(SerializableString text) throws IOException {
        listener.accept(String.class, getOutputContext());
        super.writeString(text);
    }

    /** The generator has a buffer of its own, so it writes a small value all at once. */
    private static final class BufferOutput extends OutputStream {
        private @Nullable Buffer buffer;

        @Override
        public void write(int value) {
            write(new byte[] {(byte) value}, 0, 1);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            buffer =
                    (buffer == null ? Buffer.buffer(length) : buffer)
                            .appendBytes(bytes, offset, length);
        }

        Buffer written() {
            return buffer == null ? Buffer.buffer() : buffer;
        }
    }
}
