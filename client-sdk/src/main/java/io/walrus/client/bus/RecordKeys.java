package io.walrus.client.bus;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.client.WalrusClient;
import io.walrus.protocol.FrameParser;
import io.walrus.protocol.TopicRecord;
import io.walrus.report.ServerReport;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Decides whether a message keeps its record key. It does once a node has reported that the cluster
 * has enabled records. Until then, a record would be refused, or would raise the feature level and
 * rule out a downgrade.
 *
 * <p>The envelope always has the key too, for the nodes and consumers that read only values. Both
 * forms select the same partition and the same order in a group, so they can be mixed. This class
 * is thread-safe.
 */
final class RecordKeys {

    static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** An upper bound for the bytes of a request other than its record's key and value. */
    private static final int REQUEST_BYTES_MAX = 512;

    private final WalrusClient client;
    private final LongSupplier nanoClock;

    /** The node's limit for a request, or 0 while records are not known to be enabled. */
    private volatile int frameBytesMax;

    private volatile long askedNanos;

    RecordKeys(WalrusClient client, LongSupplier nanoClock) {
        this.client = client;
        this.nanoClock = nanoClock;
    }

    /** Asks a node, unless records are known to be enabled. The future never fails. */
    Future<Void> check() {
        if (frameBytesMax > 0) {
            return Future.succeededFuture();
        }
        askedNanos = nanoClock.getAsLong();
        return client.serverReport().map(this::learn).otherwiseEmpty().mapEmpty();
    }

    private ServerReport learn(ServerReport server) {
        if (server.records()) {
            frameBytesMax = server.frameBytesMax();
        }
        return server;
    }

    /** Returns the message without its record key if the cluster might not accept it with one. */
    TopicRecord fit(TopicRecord message) {
        Buffer key = message.key();
        if (key == null) {
            return message;
        }
        if (frameBytesMax == 0 && nanoClock.getAsLong() - askedNanos >= RECHECK_NANOS) {
            var _ = check();
        }
        int valueBytes = message.payload().length();
        // The client has a limit of its own. Only a larger value shows that it was raised too.
        int bytesMax =
                valueBytes > FrameParser.FRAME_BYTES_MAX
                        ? frameBytesMax
                        : Math.min(frameBytesMax, FrameParser.FRAME_BYTES_MAX);
        return (long) REQUEST_BYTES_MAX + key.length() + valueBytes <= bytesMax
                ? message
                : message.withKey(null);
    }
}
