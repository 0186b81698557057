package io.walrus.node.command;

import io.vertx.core.Vertx;
import io.walrus.node.LocalCluster;
import io.walrus.node.NodeOptions;
import io.walrus.node.WalrusNode;
import io.walrus.node.security.ConfiguredListeners;
import io.walrus.node.security.access.NewToken;
import io.walrus.node.task.logging.LoggingBackend;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.commons.io.FileUtils;

/**
 * Has the JVM compile the code of requests soon after a start; a node with little traffic would
 * stay slow for minutes.
 *
 * <p>It sends requests to a scratch node in this process, which has a Kafka port and a second
 * replica if the real node does. It shares only code with the real one: it has its own event loops,
 * directory and cluster, and loopback ports that need a random token. It ends after a few rounds,
 * when clients keep the real node busy, or at a time limit. A failure only ends it.
 */
final class WarmUp {
    static final String DIRECTORY = "warm-up.tmp";

    /** Clients that have appended so many entries warm the node themselves. */
    static final long BUSY_ENTRIES = 5_000;

    private static final System.Logger LOG = System.getLogger(WarmUp.class.getName());
    private static final long FREE_BYTES_MIN = 1L << 30;
    private static final long HEAP_BYTES_MIN = 200L << 20;

    /**
     * The first scratch node syncs like the real one, so each of its appends costs a request to the
     * disk.
     */
    private static final int SYNCED_ROUNDS = 1;

    /**
     * Further rounds cost much processor time, and only lower the p99 of the first requests a
     * little.
     */
    private static final int UNSYNCED_ROUNDS = 4;

    private static final long STOP_SECONDS_MAX = 3;

    /** Clients that have waited for the node get the processors first. */
    private static final long DELAY_SECONDS = 1;

    private final NodeOptions real;
    private final Path dir;
    private final Duration timeMax;
    private final LongSupplier realEntries;
    private final BooleanSupplier hasPeers;
    private final ClientTraffic clients;
    private final Supplier<Vertx> newVertx;
    private final Thread thread = new Thread(this::runQuietly, "walrus-warm-up");
    private final long startedNanos = System.nanoTime();
    private final CountDownLatch stopped = new CountDownLatch(1);

    /**
     * @param real the options of a node that has started, and so has locked its directory
     * @param realEntries how many entries that node has stored
     */
    WarmUp(
            NodeOptions real,
            Duration timeMax,
            LongSupplier realEntries,
            BooleanSupplier hasPeers,
            Supplier<Vertx> newVertx) {
        this.hasPeers = hasPeers;
        this.real = real;
        this.dir = real.directory().resolve(DIRECTORY);
        this.timeMax = timeMax;
        this.realEntries = realEntries;
        this.clients =
                new ClientTraffic(
                        realEntries,
                        () ->
                                LockSupport.parkNanos(
                                        TimeUnit.MILLISECONDS.toNanos(ClientTraffic.PAUSE_MILLIS)));
        this.newVertx = newVertx;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    /** Waits a moment for the scratch node to go. */
    void stop() throws InterruptedException {
        stopped.countDown();
        TimeUnit.SECONDS.timedJoin(thread, STOP_SECONDS_MAX);
    }

    private void runQuietly() {
        try {
            stopped.await(DELAY_SECONDS, TimeUnit.SECONDS);
            run();
        } catch (Exception failed) {
            LOG.log(System.Logger.Level.INFO, "the warm-up ended early: {0}", failed.toString());
        }
    }

    /** Removes what a killed process has left, warms up, and returns the number of rounds. */
    int run() throws IOException {
        deleteDirectory();
        if (!awaitTurn() || !hasRoom()) {
            return 0;
        }
        // The JVM discards compiled code when a node stops for the first time, so one stops early.
        int rounds = onScratchNode(SYNCED_ROUNDS, real.fsync());
        rounds += awaitTurn() ? onScratchNode(UNSYNCED_ROUNDS, "none") : 0;

        return rounds;
    }

    private int onScratchNode(int roundsMax, String fsync) throws IOException {
        NewToken token = ScratchNodes.newToken();
        Vertx vertx = newVertx.get();
        try {
            int size = hasPeers.getAsBoolean() && hasHeapFor(2) ? 2 : 1;
            LocalCluster scratch =
                    ScratchNodes.cluster(
                            vertx,
                            Files.createDirectory(dir),
                            size,
                            token,
                            draft -> configure(draft, fsync));
            // An operator would take their warnings for those of the real cluster.
            LoggingBackend.mute(
                    ScratchNodes.mentions(
                            scratch.nodes().stream().map(WalrusNode::options).toList()));
            try {
                WalrusNode first = scratch.start().await().nodes().get(0);
                return send(new WarmUpRequests(first, token.token(), this::awaitTurn), roundsMax);
            } finally {
                scratch.stop().await();
            }
        } finally {
            vertx.close().await();
            LoggingBackend.mute(message -> false);
            deleteDirectory();
        }
    }

    private boolean awaitTurn() {
        return clients.awaitQuiet(this::isWanted);
    }

    private boolean isWanted(long storedEntries) {
        return !isStopped()
                && Duration.ofNanos(System.nanoTime() - startedNanos).compareTo(timeMax) < 0
                && storedEntries < BUSY_ENTRIES;
    }

    private boolean isStopped() {
        return stopped.getCount() == 0;
    }

    private static boolean hasHeapFor(int scratchNodes) {
        return Runtime.getRuntime().maxMemory() >= scratchNodes * HEAP_BYTES_MIN;
    }

    private boolean hasRoom() throws IOException {
        return hasHeapFor(1)
                && Files.getFileStore(real.directory()).getUsableSpace() >= FREE_BYTES_MIN;
    }

    private void configure(NodeOptions.Draft draft, String fsync) {
        draft.kafkaPort = ConfiguredListeners.serveKafka(real) ? 0 : NodeOptions.NO_PORT;
        draft.fsync = fsync;
        draft.storage = real.storage();
        draft.reads = real.reads();
    }

    private int send(WarmUpRequests requests, int roundsMax) throws IOException {
        int rounds = 0;
        while (rounds < roundsMax && isWanted(realEntries.getAsLong())) {
            requests.round(WarmUpRequests.REPEATS);
            rounds++;
        }
        return rounds;
    }

    private void deleteDirectory() throws IOException {
        FileUtils.deleteDirectory(dir.toFile());
    }
}
