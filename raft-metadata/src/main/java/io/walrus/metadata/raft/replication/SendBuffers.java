package io.walrus.metadata.raft.replication;

import com.alipay.sofa.jraft.util.ByteBufferCollector;
import com.alipay.sofa.jraft.util.Recyclers;
import java.lang.reflect.Field;

/**
 * Turns off JRaft's pool of send buffers. Each thread of a leader would keep 256 of them, and over
 * time each would grow to the size of the largest request.
 *
 * <p>JRaft's system property for this is read only when its classes load, which an application may
 * have caused earlier. The pool is therefore changed by reflection.
 */
final class SendBuffers {
    private static final System.Logger LOG = System.getLogger(SendBuffers.class.getName());

    private SendBuffers() {}

    static void stopPooling() {
        try {
            Field pool = ByteBufferCollector.class.getDeclaredField("recyclers");
            Field capacity = Recyclers.class.getDeclaredField("maxCapacityPerThread");
            pool.setAccessible(true);
            capacity.setAccessible(true);
            capacity.setInt(pool.get(null), 0);
        } catch (ReflectiveOperationException e) {
            LOG.log(
                    System.Logger.Level.WARNING,
                    "Cannot find the buffer pool of this JRaft version, so the metadata leader"
                            + " may use more heap",
                    e);
        }
    }
}
