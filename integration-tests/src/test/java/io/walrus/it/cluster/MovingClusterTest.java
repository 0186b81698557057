package io.walrus.it.cluster;

import io.vertx.core.Vertx;
import io.walrus.it.process.NodesUnderTest;
import io.walrus.it.process.WalrusJar;
import io.walrus.it.released.Release;
import io.walrus.it.simulation.Seeds;
import io.walrus.it.upgrade.ReleasedJar;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a {@link TypedApplication} against three processes whose addresses, versions and leaders
 * change. A seed repeats the order of the faults and their nodes, but not their timing.
 */
class MovingClusterTest {

    private static final int TIMEOUT_MILLIS = 4_000;

    /** A run takes about a minute. */
    private static final int SEEDS_MAX = 5;

    private enum Fault {
        MOVED,
        OTHER_VERSION,
        KILLED_AND_MOVED,
        PAUSED,
        CUT_OFF_FROM_CLIENT,
        CONNECTIONS_RESET
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path dir;

    private final Set<Integer> upgraded = new HashSet<>();

    static LongStream seeds() {
        return Seeds.of(1).limit(Integer.getInteger("walrus.seeds", SEEDS_MAX));
    }

    @Tag("faults")
    @Tag("seeds")
    @ParameterizedTest(name = "-Dwalrus.seed={0}")
    @MethodSource("seeds")
    void applicationSurvivesNodesOfTheNewestRelease(long seed) throws IOException {
        run(seed, ReleasedJar.path(Release.V0_6_0));
    }

    /** These nodes report no fingerprint, so the client's view of the cluster keeps changing. */
    @Tag("upgrades")
    @ParameterizedTest(name = "-Dwalrus.seed={0}")
    @MethodSource("seeds")
    void applicationSurvivesNodesWithoutAFingerprint(long seed) throws IOException {
        run(seed, ReleasedJar.path(Release.V0_5_0));
    }

    private void run(long seed, Path released) throws IOException {
        // The first numbers of Random barely differ between small seeds.
        var random = new Random(new Random(seed).nextLong());
        var faults = new ArrayList<>(List.of(Fault.values()));
        faults.add(Fault.OTHER_VERSION);
        Collections.shuffle(faults, random);
        Vertx vertx = Vertx.vertx();
        try (var cluster =
                FaultyCluster.start(3, dir, NodesUnderTest.smallSegments(400, 10_000), released)) {
            var application =
                    new TypedApplication(
                            vertx, cluster.client(vertx, TIMEOUT_MILLIS), TIMEOUT_MILLIS);
            application.start();
            application.awaitProgress("the start");
            for (Fault fault : faults) {
                int id = 1 + random.nextInt(3);
                inject(fault, id, cluster, application, released);
                application.awaitProgress(fault + " on node " + id);
            }
            application.stopAndCheck();
            cluster.passed();
        } finally {
            // Waiting for this would hide the failure of a blocked event loop.
            vertx.close();
        }
    }

    private void inject(
            Fault fault, int id, FaultyCluster cluster, TypedApplication application, Path released)
            throws IOException {
        switch (fault) {
            case MOVED -> {
                cluster.terminate(id);
                cluster.move(id);
                restart(id, cluster);
            }
            case OTHER_VERSION -> {
                cluster.terminate(id);
                boolean isUpgrade = upgraded.add(id) || !upgraded.remove(id);
                cluster.install(id, isUpgrade ? WalrusJar.path() : released);
                restart(id, cluster);
            }
            case KILLED_AND_MOVED -> {
                cluster.kill(id);
                application.awaitAppends("the death of node " + id);
                cluster.move(id);
                restart(id, cluster);
            }
            case PAUSED -> {
                cluster.pause(id);
                application.awaitAppends("the pause of node " + id);
                cluster.resume(id);
            }
            case CUT_OFF_FROM_CLIENT -> {
                cluster.cutClients(id);
                application.awaitAppends("the loss of the link to node " + id);
                cluster.heal();
            }
            case CONNECTIONS_RESET -> cluster.resetAll();
        }
    }

    private static void restart(int id, FaultyCluster cluster) {
        cluster.launch(id);
        cluster.awaitReady(id);
    }
}
