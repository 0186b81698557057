package io.walrus.it.cluster;

import static org.awaitility.Awaitility.await;

import io.walrus.it.process.Wire;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Pattern;

/** The faults that are injected into a cluster, each with its repair. */
enum ClusterFault {
    KILL {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            int victim = victim(cluster, random);
            cluster.kill(victim);
            hold(500, 4_000, random);
            cluster.launch(victim);
            cluster.awaitReady(victim);
        }
    },
    KILL_TWICE {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            int victim = victim(cluster, random);
            for (int i = 0; i < 2; i++) {
                cluster.kill(victim);
                cluster.launch(victim);
                hold(100, 1_500, random);
            }
            cluster.awaitReady(victim);
        }
    },
    PAUSE {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            int victim = victim(cluster, random);
            cluster.pause(victim);
            hold(300, 4_500, random);
            cluster.resume(victim);
        }
    },
    CUT_BOTH_WAYS {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            int victim = victim(cluster, random);
            cluster.cutIn(victim);
            cluster.cutOut(victim);
            healSoon(cluster, random);
        }
    },
    CUT_IN {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            cluster.cutIn(victim(cluster, random));
            healSoon(cluster, random);
        }
    },
    CUT_OUT {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            cluster.cutOut(victim(cluster, random));
            healSoon(cluster, random);
        }
    },
    /** Workers lose a node that the other nodes still hear. */
    CUT_CLIENTS {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            cluster.cutClients(victim(cluster, random));
            healSoon(cluster, random);
        }
    },
    /** A leader and another replica do not hear each other; both hear the third node. */
    CUT_PAIR {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            List<String> topics = SegmentReplicas.topics(cluster);
            String topic = topics.get(random.nextInt(topics.size()));
            int leader = SegmentReplicas.state(cluster, topic).getInteger("leader_node");
            List<Integer> others = cluster.ids().stream().filter(id -> id != leader).toList();
            cluster.cutBetween(leader, others.get(random.nextInt(others.size())));
            healSoon(cluster, random);
        }
    },
    /** A node loses all its files, and comes back empty. What it had is on others by then. */
    WIPE {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            SegmentReplicas.awaitAll(cluster);
            int victim = victim(cluster, random);
            cluster.kill(victim);
            cluster.wipe(victim);
            hold(100, 4_000, random);
            cluster.launch(victim);
            cluster.awaitReady(victim);
            cluster.awaitVoters();
        }
    },
    /**
     * A byte of a sealed segment changes on the disk of one node: the entry is read from another
     * one, and the segment is copied anew.
     */
    FLIPPED_BYTE {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            SegmentReplicas.awaitAll(cluster);
            int victim = victim(cluster, random);
            Optional<SegmentReplicas.Sealed> one =
                    SegmentReplicas.sealedOn(cluster, victim, random);
            if (one.isPresent()) {
                String fetch = one.get().fetch(0);
                String reply = ask(cluster, victim, fetch, "OK .*");
                // A node checks what was written together once, and again after it read others.
                ask(cluster, victim, one.get().fetch(one.get().count() - 1), "OK .*");
                String value = reply.substring(reply.lastIndexOf(' ') + 1);
                cluster.files(victim).damage(value);
                ask(cluster, victim, fetch, Pattern.quote(reply));
                await("the damaged copy is replaced")
                        .atMost(Duration.ofNanos(PATIENCE_NANOS))
                        .until(() -> cluster.files(victim).has(value));
            }
        }
    },
    /** A fourth member would leave the two that acknowledge without a majority. */
    DAMAGED_TAIL {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            if (cluster.ids().size() < MEMBERS_MAX) {
                DamagedTail.Target[] targets = DamagedTail.Target.values();
                new DamagedTail(cluster, random, targets[random.nextInt(targets.length)]).run();
            }
        }
    },
    SLOW {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            cluster.delay(1 + random.nextInt(60));
            hold(1_000, 3_000, random);
            cluster.heal();
        }
    },
    RESET {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            for (int i = 0; i < 5; i++) {
                cluster.resetAll();
                hold(20, 300, random);
            }
        }
    },
    ROLLING_RESTART {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            for (int id : cluster.ids()) {
                cluster.terminate(id);
                cluster.launch(id);
                cluster.awaitReady(id);
            }
        }
    },
    ALL_KILLED_TWICE {
        @Override
        void hurt(FaultyCluster cluster, Random random) {
            for (int i = 0; i < 2; i++) {
                cluster.ids().forEach(cluster::kill);
                cluster.ids().forEach(cluster::launch);
                cluster.ids().forEach(cluster::awaitReady);
            }
        }
    },
    /**
     * One more node joins, and leaves at once; what others have too little of is copied first.
     * Where that fails, the node stays. One that has left comes back the next time.
     */
    JOIN_AND_LEAVE {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            int members = cluster.ids().size();
            if (members < MEMBERS_MAX) {
                int joiner = members + 1;
                cluster.add(joiner);
                drainAndLeave(cluster, joiner);
            } else {
                drainAndLeave(cluster, members);
            }
        }
    },
    /** A node hands over, stays empty-handed for a while, and is refused to leave with its data. */
    DRAIN {
        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            int victim = victim(cluster, random);
            drain(cluster, victim);
            hold(500, 2_000, random);
            ask(cluster, victim, "UNDRAIN", "OK");
        }
    },
    /**
     * Only where a node has a disk for itself, which then is full for what it leads and for what it
     * is a replica of.
     */
    FULL_DISK {
        @Override
        boolean isPossible(FaultyCluster cluster) {
            return cluster.ids().stream().anyMatch(id -> cluster.disk(id).isPresent());
        }

        @Override
        void hurt(FaultyCluster cluster, Random random) throws IOException {
            for (int id : cluster.ids()) {
                if (cluster.disk(id).isPresent()) {
                    cluster.disk(id).get().fill();
                    hold(2_000, 5_000, random);
                    cluster.disk(id).get().empty();
                }
            }
        }
    };

    private static final int MEMBERS_MAX = 4;

    private static final int DRAIN_MILLIS_MAX = 40_000;

    private static final long PATIENCE_NANOS = 60_000_000_000L;

    /** Whether this fault can be injected into the cluster. */
    boolean isPossible(FaultyCluster cluster) {
        return true;
    }

    private static void drainAndLeave(FaultyCluster cluster, int id) throws IOException {
        drain(cluster, id);
        String reply = ask(cluster, id, "LEAVE safe", "OK|ERR ONLY_COPY .*");
        if (!reply.equals("OK")) {
            ask(cluster, id, "UNDRAIN", "OK");
        } else if (cluster.awaitLeft(id) != 0) {
            throw new IllegalStateException("node " + id + " left with an error");
        }
    }

    private static void drain(FaultyCluster cluster, int id) throws IOException {
        ask(cluster, id, "DRAIN", "OK");
    }

    /** A definite refusal that may pass is tried again, as its code says. */
    private static String ask(FaultyCluster cluster, int id, String request, String expected)
            throws IOException {
        long endNanos = System.nanoTime() + PATIENCE_NANOS;
        String reply;
        do {
            try (var wire = new Wire(cluster.clientPort(id), DRAIN_MILLIS_MAX)) {
                reply = wire.ask(request);
            }
        } while (mayPass(request, reply) && System.nanoTime() - endNanos < 0);
        if (!Pattern.compile(expected, Pattern.DOTALL).matcher(reply).matches()) {
            throw new IllegalStateException(
                    "node %d answered %s by: %s".formatted(id, request, reply));
        }
        return reply;
    }

    private static boolean mayPass(String request, String reply) {
        return reply.startsWith("ERR NO_LEADER ")
                || request.equals("UNDRAIN") && reply.startsWith("ERR UNKNOWN ");
    }

    /** Hurts and heals; returns when nothing is broken any more, though not yet recovered. */
    abstract void hurt(FaultyCluster cluster, Random random) throws IOException;

    private static int victim(FaultyCluster cluster, Random random) {
        return cluster.ids().get(random.nextInt(cluster.ids().size()));
    }

    /** Connections stay cut for a while. */
    private static void healSoon(FaultyCluster cluster, Random random) {
        hold(1_000, 4_000, random);
        cluster.heal();
    }

    private static void hold(int millisMin, int millisMax, Random random) {
        long nanos = (millisMin + random.nextInt(millisMax - millisMin)) * 1_000_000L;
        long endNanos = System.nanoTime() + nanos;
        while (System.nanoTime() - endNanos < 0) {
            LockSupport.parkNanos(endNanos - System.nanoTime());
        }
    }
}
