package io.walrus.bench.wire;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * What the clusters of other projects have in common: processes, free ports, and clients with so
 * many entries in flight.
 */
public final class Peers {
    private Peers() {}

    /** A client that sends one entry and tells when it is acknowledged. */
    interface Publisher extends Closeable {
        CompletableFuture<?> publish(byte[] payload) throws IOException;
    }

    /** Makes the client of a thread, with a topic of its own. */
    @FunctionalInterface
    interface Clients {
        Publisher open(int thread) throws Exception;
    }

    /** Acknowledged entries a second. */
    static double perSecond(
            WireBench.Setting setting, int connections, int inFlight, Clients clients)
            throws Exception {
        byte[] payload = new byte[1024];
        return Load.perSecond(
                connections,
                setting,
                (thread, clock, done) -> {
                    try (Publisher publisher = clients.open(thread)) {
                        Semaphore free = new Semaphore(inFlight);
                        CompletableFuture<Void> failed = new CompletableFuture<>();
                        long deadline = clock.start();
                        while (System.nanoTime() - deadline < 0 && !failed.isDone()) {
                            if (free.tryAcquire(100, TimeUnit.MILLISECONDS)) {
                                publisher
                                        .publish(payload)
                                        .whenComplete(
                                                (ack, failure) -> {
                                                    if (failure == null) {
                                                        done.accept(1);
                                                    } else {
                                                        failed.completeExceptionally(failure);
                                                    }
                                                    free.release();
                                                });
                            }
                        }
                        if (failed.isDone()) {
                            failed.get();
                        }
                        free.acquire(inFlight);
                    }
                });
    }

    /** Ports of loopback that nobody uses now. */
    public static int[] freePorts(int count) throws IOException {
        List<ServerSocket> sockets = new ArrayList<>();
        int[] ports = new int[count];
        for (int i = 0; i < count; i++) {
            sockets.add(new ServerSocket(0));
            ports[i] = sockets.get(i).getLocalPort();
        }
        for (ServerSocket socket : sockets) {
            socket.close();
        }
        return ports;
    }

    /**
     * Returns free ports whose successors are also free, and that stay free while a server
     * restarts.
     */
    public static int[] freePortPairs(int count) throws IOException {
        List<ServerSocket> held = new ArrayList<>();
        int[] ports = new int[count];
        int found = 0;
        // Stay below the ephemeral range, where a client's own connection could take the port.
        for (int port = ThreadLocalRandom.current().nextInt(10_000, 20_000);
                found < count;
                port += 2) {
            try {
                held.add(new ServerSocket(port, 1, InetAddress.getLoopbackAddress()));
                held.add(new ServerSocket(port + 1, 1, InetAddress.getLoopbackAddress()));
                ports[found++] = port;
            } catch (BindException inUse) {
                // Try the next pair.
            }
        }
        for (ServerSocket socket : held) {
            socket.close();
        }
        return ports;
    }

    /** Looks for a program on the PATH. */
    public static Optional<Path> onPath(String program) {
        return Stream.of(System.getenv("PATH").split(File.pathSeparator))
                .map(dir -> Path.of(dir, program))
                .filter(Files::isExecutable)
                .findFirst();
    }

    /** Kills the processes and removes what they wrote. */
    public static void end(List<Process> processes, Path dir) throws IOException {
        processes.forEach(process -> process.toHandle().destroyForcibly());
        processes.forEach(process -> process.toHandle().onExit().join());
        if (Files.exists(dir)) {
            NodeRows.remove(dir);
        }
    }
}
