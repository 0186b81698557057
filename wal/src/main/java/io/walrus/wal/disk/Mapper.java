package io.walrus.wal.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Field;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileChannel.MapMode;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Maps files so that they can be unmapped without a garbage collection. Java 25 and later use an
 * arena for that. Earlier versions use {@code sun.misc.Unsafe}, which prints a warning from Java 24
 * on. Both are called by reflection, because the library is compiled for Java 17.
 */
abstract class Mapper {

    /**
     * Arenas exist since Java 22, but until Java 25 the checksums and codecs of {@code
     * java.util.zip} throw an exception for a buffer of a shared arena (JDK-8357145).
     */
    private static final int FIRST_JAVA_WITH_USABLE_ARENAS = 25;

    /** A mapping and the action that ends it. */
    record Mapping(ByteBuffer bytes, Runnable unmap) {}

    /** Returns the mapper for this JVM, or nothing if the JVM cannot unmap files. */
    static Optional<Mapper> find() {
        return find(Runtime.version().feature());
    }

    static Optional<Mapper> find(int javaVersion) {
        try {
            boolean hasArenas = javaVersion >= FIRST_JAVA_WITH_USABLE_ARENAS;
            return Optional.of(hasArenas ? new WithArena() : new WithUnsafe());
        } catch (ReflectiveOperationException | RuntimeException unavailable) {
            return Optional.empty();
        }
    }

    /** Maps {@code [0, bytes)}. */
    abstract Mapping map(FileChannel file, MapMode mode, long bytes) throws IOException;

    private static Object call(Method method, @Nullable Object target, Object... arguments)
            throws IOException {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException thrown) {
            if (thrown.getCause() instanceof IOException refused) {
                throw refused;
            }
            if (thrown.getCause() instanceof Error error) {
                throw error;
            }
            throw new IllegalStateException(method + " failed", thrown.getCause());
        } catch (IllegalAccessException denied) {
            throw new IllegalStateException("cannot access " + method, denied);
        }
    }

    private static void unmapWith(Method method, Object target, Object... arguments) {
        try {
            call(method, target, arguments);
        } catch (IOException undeclared) {
            throw new UncheckedIOException(undeclared);
        }
    }

    private static final class WithArena extends Mapper {

        private final Method newArena;
        private final Method closeArena;
        private final Method map;
        private final Method asByteBuffer;

        WithArena() throws ReflectiveOperationException {
            Class<?> arena = Class.forName("java.lang.foreign.Arena");
            newArena = arena.getMethod("ofShared");
            closeArena = arena.getMethod("close");
            map = FileChannel.class.getMethod("map", MapMode.class, long.class, long.class, arena);
            asByteBuffer = map.getReturnType().getMethod("asByteBuffer");
        }

        /** An arena whose mapping failed holds nothing, so it need not be closed. */
        @Override
        Mapping map(FileChannel file, MapMode mode, long bytes) throws IOException {
            Object arena = call(newArena, null);
            Object segment = call(map, file, mode, 0L, bytes, arena);
            return new Mapping(
                    (ByteBuffer) call(asByteBuffer, segment), () -> unmapWith(closeArena, arena));
        }
    }

    private static final class WithUnsafe extends Mapper {

        private final Object unsafe;
        private final Method invokeCleaner;

        WithUnsafe() throws ReflectiveOperationException {
            Class<?> type = Class.forName("sun.misc.Unsafe");
            Field instance = type.getDeclaredField("theUnsafe");
            instance.setAccessible(true);
            unsafe = instance.get(null);
            invokeCleaner = type.getMethod("invokeCleaner", ByteBuffer.class);
            // Java 23 and 24 can be told to deny the call. Find that out before anything is mapped.
            invokeCleaner.invoke(unsafe, ByteBuffer.allocateDirect(1));
        }

        @Override
        Mapping map(FileChannel file, MapMode mode, long bytes) throws IOException {
            ByteBuffer mapped = file.map(mode, 0, bytes);
            return new Mapping(mapped, () -> unmapWith(invokeCleaner, unsafe, mapped));
        }
    }
}
