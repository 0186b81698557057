package io.walrus.bench.tiering;

import io.walrus.bench.BenchCluster;
import io.walrus.it.cluster.TcpProxy;
import io.walrus.it.store.SeaweedFs;
import java.io.Closeable;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** SeaweedFS behind a proxy that delays and counts each HTTP request. Thread-safe. */
final class DelayedStore implements Closeable {
    /** Clients do not pipeline, so a request always begins one of the proxy's reads. */
    private static final Pattern REQUEST =
            Pattern.compile("(GET|HEAD|PUT|POST|DELETE) /\\S* HTTP/1");

    private static final int REQUEST_LINE_BYTES_MAX = 1_024;
    private static final int QUIET_MILLIS = 150;

    private final int delayMillis;
    private final SeaweedFs server = new SeaweedFs();
    private final TcpProxy proxy;
    private final AtomicLong writes = new AtomicLong();
    private final AtomicLong reads = new AtomicLong();
    private volatile long trafficNanos = System.nanoTime();

    DelayedStore(Path parent, int delayMillis) throws IOException {
        this.delayMillis = delayMillis;
        Path dir =
                Files.createTempDirectory(Files.createDirectories(parent), "weed").toAbsolutePath();
        try {
            server.start(
                    SeaweedFs.program()
                            .orElseThrow(
                                    () ->
                                            new IOException(
                                                    "expected weed on the PATH or in -Dwalrus.weed, found none; see object-storage.md")),
                    dir);
        } catch (IOException failure) {
            server.discard();
            throw failure;
        }
        this.proxy = TcpProxy.through(server.port(), Delaying::new);
    }

    /** Returns the variables that make a node use a new prefix of this store. */
    Map<String, String> environment() {
        Map<String, String> variables = server.environment();
        variables.put("AWS_ENDPOINT_URL", "http://127.0.0.1:" + proxy.port());
        variables.put("WALRUS_OBJECT_STORE", server.newLocation());
        return variables;
    }

    long requests() {
        return reads() + writes();
    }

    long writes() {
        return writes.get();
    }

    long reads() {
        return reads.get();
    }

    /** Waits until any read-ahead has ended, so that it is counted with its cause. */
    void awaitQuiet(BenchCluster cluster) throws Exception {
        cluster.await(
                "an idle store",
                Duration.ofMinutes(1),
                () ->
                        BenchCluster.hasPassed(
                                Duration.ofMillis(QUIET_MILLIS + delayMillis), trafficNanos));
    }

    @Override
    public void close() throws IOException {
        try (proxy) {
            server.discard();
        }
    }

    private final class Delaying extends FilterOutputStream {
        Delaying(OutputStream socket) {
            super(socket);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            trafficNanos = System.nanoTime();
            var start =
                    new String(
                            bytes,
                            offset,
                            Math.min(length, REQUEST_LINE_BYTES_MAX),
                            StandardCharsets.ISO_8859_1);
            if (REQUEST.matcher(start).lookingAt()) {
                (start.startsWith("GET") || start.startsWith("HEAD") ? reads : writes)
                        .incrementAndGet();
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(delayMillis));
            }
            out.write(bytes, offset, length);
        }
    }
}
