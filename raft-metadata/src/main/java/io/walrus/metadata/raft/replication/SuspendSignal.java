package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.util.SignalHelper;
import java.lang.invoke.MethodHandles;
import java.lang.reflect.Field;
import org.jspecify.annotations.Nullable;

/**
 * Keeps JRaft from installing a handler for SIGUSR2. The JVM suspends threads with that signal when
 * a flight recording samples them, and JRaft's handler would write three files into the working
 * directory for each sample.
 *
 * <p>JRaft installs the handler when {@link NodeImpl} is initialized, and has no option to prevent
 * it. Restoring the previous handler afterwards leaves a gap in which signals reach JRaft. So JRaft
 * is made to believe for that moment that the JVM does not support signals. The field that it
 * checks is final, and only {@code sun.misc.Unsafe} can write it. JRaft's queues need that class
 * anyway. It is used by reflection because the compiler's warning cannot be suppressed.
 */
final class SuspendSignal {
    private static final System.Logger LOG = System.getLogger(SuspendSignal.class.getName());

    private static boolean isLoaded;

    private SuspendSignal() {}

    /** Initializes {@link NodeImpl}. Call this before any other use of that class. */
    static synchronized void loadJRaftWithoutHandler() {
        if (isLoaded) {
            return;
        }
        isLoaded = true;
        try {
            Field field = SignalHelper.class.getDeclaredField("SIGNAL_ACCESSOR");
            field.setAccessible(true);
            Object accessor = field.get(null);
            overwrite(field, null);
            try {
                MethodHandles.lookup().ensureInitialized(NodeImpl.class);
            } finally {
                overwrite(field, accessor);
            }
        } catch (ReflectiveOperationException e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Cannot keep JRaft from handling SIGUSR2. A flight recording will have no"
                            + " samples, and will make JRaft write files into the working directory",
                    e);
        }
    }

    private static void overwrite(Field constant, @Nullable Object value)
            throws ReflectiveOperationException {
        Class<?> type = Class.forName("sun.misc.Unsafe");
        Field instance = type.getDeclaredField("theUnsafe");
        instance.setAccessible(true);
        Object unsafe = instance.get(null);
        Object base = type.getMethod("staticFieldBase", Field.class).invoke(unsafe, constant);
        Object offset = type.getMethod("staticFieldOffset", Field.class).invoke(unsafe, constant);
        type.getMethod("putObjectVolatile", Object.class, long.class, Object.class)
                .invoke(unsafe, base, offset, value);
    }
}
