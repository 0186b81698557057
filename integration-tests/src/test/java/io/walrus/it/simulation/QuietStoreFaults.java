package io.walrus.it.simulation;

import io.walrus.it.simulation.SimulatedStore.Condition;
import io.walrus.metadata.RemoteCopy;
import io.walrus.metadata.SegmentMetadata;
import io.walrus.node.observe.health.Verdict;
import io.walrus.node.segment.scrub.Scrubber;
import io.walrus.protocol.Command;
import io.walrus.protocol.HealthCode;
import io.walrus.protocol.HealthStatus;
import io.walrus.report.ScrubReport;
import java.util.function.BooleanSupplier;

/**
 * Injects the faults of the object store that no client notices. The cluster is healthy before each
 * of them, so health must report that very fault, and must recover afterwards.
 */
final class QuietStoreFaults {
    private static final int STEP_MILLIS_MAX = 60_000;

    /** Spans several probes, and several pauses between failed uploads. */
    private static final int WATCHED_SECONDS = 8;

    private final Clients clients;
    private final Cluster cluster;
    private final Timeline time;
    private final TieringChecks checks;
    private final SharedTopic shared;

    QuietStoreFaults(Clients clients, SharedTopic shared) {
        this.clients = clients;
        this.cluster = clients.cluster;
        this.time = clients.time;
        this.checks = cluster.tiering.orElseThrow();
        this.shared = shared;
    }

    void check() {
        int pending = failUploads();
        hideStoreFromMajority(pending);
        heal();
        loseObject();
        heal();
    }

    /** Returns the number of a segment that waits for its upload. */
    private int failUploads() {
        int before = checks.store.failedUploads;
        checks.store.set(Condition.FAILING_UPLOADS);
        shared.grow(1);
        int pending = shared.metadata().lastSegment().number() - 1;
        await("a failed upload", () -> checks.store.failedUploads > before);
        for (int second = 0; second < WATCHED_SECONDS; second++) {
            time.runFor(1_000);
            expectReport(HealthCode.OBJECT_STORE_UNUSABLE, "every upload fails");
        }
        return pending;
    }

    /** The leader decides about offloading, so it is the node that sees the store. */
    private void hideStoreFromMajority(int pending) {
        int leader = shared.metadata().lastSegment().leaderNode();
        checks.store.set(Condition.UNSHARED, leader);
        // Nobody can upload the segment if the leader is not one of its replicas.
        time.runUntil(
                () -> shared.hasSegment(one -> one.lastNumber() >= pending && one.isUploaded()),
                20_000);
        time.runFor(WATCHED_SECONDS * 1_000L);
        if (shared.hasSegment(one -> one.lastNumber() >= pending && one.isOffloaded())) {
            time.fail(
                    "OffloadKeepsACopy: segment %d was offloaded to a store that only node %d can see"
                            .formatted(pending, leader));
        }
        expectReport(HealthCode.OBJECT_STORE_UNUSABLE, "only one node sees the store");
    }

    /** A lost manifest would not do, because the nodes can replace it. */
    private void loseObject() {
        RemoteCopy copy =
                time.oneOf(
                        shared.metadata().segments().stream()
                                .filter(SegmentMetadata::isOffloaded)
                                .flatMap(segment -> segment.remote().stream())
                                .toList());
        String key =
                copy.isManifest() ? time.oneOf(checks.piecesOf(copy.key())) : copy.object().key();
        checks.store.lose(key);
        // A pass that is already running may have passed the object.
        awaitScrub();
        clients.insist(new Command.Scrub(true));
        time.runFor(1_000);
        awaitScrub();
        time.runFor(1_000);
        expectReport(HealthCode.SEGMENTS_MISSING, "a scrub has ended while " + key + " is lost");
    }

    /** The first node scrubs the objects. */
    private void awaitScrub() {
        Scrubber scrubber = cluster.serving().get(0).plane().observed().scrubber();
        await("the end of the scrub", () -> scrubber.report().running().isEmpty());
        await(
                "the end of the scrub of the objects",
                () -> scrubber.report().store().filter(ScrubReport.Store::isRunning).isEmpty());
    }

    private void heal() {
        checks.store.set(Condition.UP);
        checks.store.repair();
        checks.awaitUploads();
        NodeHealthCheck.awaitHealthy(cluster);
    }

    private void expectReport(HealthCode code, String fault) {
        Verdict verdict = time.oneOf(cluster.serving()).health().verdict();
        if (verdict.status() == HealthStatus.HEALTHY || !verdict.has(code)) {
            time.fail("HealthIsHonest: %s, so expected %s, got %s".formatted(fault, code, verdict));
        }
    }

    private void await(String what, BooleanSupplier condition) {
        if (!time.runUntil(condition, STEP_MILLIS_MAX)) {
            throw new AssertionError("expected %s within %d ms".formatted(what, STEP_MILLIS_MAX));
        }
    }
}
