package io.walrus.it.simulation;

import io.vertx.core.Future;
import io.vertx.core.buffer.Buffer;
import io.walrus.it.simulation.Capacity.Limit;
import io.walrus.protocol.Command;
import io.walrus.protocol.Reply;
import java.util.HashMap;
import java.util.Map;

/**
 * Gives all nodes the same capacity, and then lets clients use as much of it as they can. Nothing
 * is broken, so no node may be drained and there may be no election.
 */
final class Overload {

    enum Kind {
        PRODUCER_FILLS_NETWORK,
        PRODUCER_FILLS_DISK,
        PRODUCER_FILLS_PROCESSOR,
        /** Many requests carry few bytes. */
        POLLERS_FILL_PROCESSOR,
        SMALL_APPENDS_FILL_PROCESSOR,
        /** Their node forwards them to the leader. */
        SMALL_APPENDS_FILL_TWO_PROCESSORS,
        READERS_FILL_NETWORK,
        /** Their node forwards the reads to the leader, so two nodes are busy. */
        READERS_FILL_TWO_LINKS,
        READERS_FILL_DISK
    }

    private static final String TOPIC = "bulk";
    private static final int LINK_BYTES_PER_SECOND = 400_000;
    private static final int DISK_BYTES_PER_SECOND = 2_000_000;
    private static final Limit PROCESSOR = Limit.ofProcessor(200, 300_000);
    private static final Buffer ENTRY = Buffer.buffer("x".repeat(8_000));
    private static final Buffer SMALL_ENTRY = Buffer.buffer("x");
    private static final int APPENDS_IN_FLIGHT = 16;
    private static final int READERS = 8;
    private static final int SMALL_CLIENTS = 120;

    /** Every capacity allows this many requests within half a minute. */
    private static final int SERVED_MIN = 250;

    private final Clients clients;
    private final Cluster cluster;
    private final Timeline time;
    private final long rampMillis;
    private final Map<Integer, Clients.Session> sessions = new HashMap<>();
    private long served;
    private long requests;
    private long waitedMillis;
    private boolean isOver;

    /**
     * @param rampMillis the time over which the load grows to its full size
     */
    Overload(Clients clients, long rampMillis) {
        this.rampMillis = rampMillis;
        this.clients = clients;
        this.cluster = clients.cluster;
        this.time = clients.time;
    }

    /**
     * Keeps the cluster busy for this long, and fails the run if a role changes meanwhile.
     *
     * @param nodeId the node that gets the work, unless a rollover moves it
     */
    void runFor(Kind kind, int nodeId, long millis) {
        createTopicOn(nodeId);
        time.note("%s on node %d".formatted(kind, nodeId));
        cluster.machines.forEach(machine -> limit(kind, machine));
        Machine busy = cluster.machine(nodeId);
        switch (kind) {
            case READERS_FILL_NETWORK -> startReaders(busy, 32_000);
            case READERS_FILL_TWO_LINKS -> startReaders(nextAfter(busy), 32_000);
            case READERS_FILL_DISK -> startReaders(busy, 128_000);
            case POLLERS_FILL_PROCESSOR -> startPollers(busy);
            case SMALL_APPENDS_FILL_PROCESSOR -> startSmallAppends(busy);
            case SMALL_APPENDS_FILL_TWO_PROCESSORS -> startSmallAppends(nextAfter(busy));
            default -> start(APPENDS_IN_FLIGHT, this::keepAppending);
        }
        time.afterMillis(rampMillis, this::forgetRamp);
        watchRoles(kind, millis);
        isOver = true;
        cluster.machines.forEach(this::liftLimits);
        clients.insist(new Command.Delete(TOPIC));
    }

    /** Fails the run unless the clients were served, and had to wait for it. */
    void requireSaturation() {
        if (served < SERVED_MIN || waitedMillis < requests * ServiceProbes.NORMAL_MILLIS) {
            time.fail(
                    "expected an overload, got %d replies to %d requests that took %d ms in total"
                            .formatted(served, requests, waitedMillis));
        }
    }

    private Machine nextAfter(Machine machine) {
        return cluster.machine(machine.id % cluster.machines.size() + 1);
    }

    private void forgetRamp() {
        served = 0;
        requests = 0;
        waitedMillis = 0;
    }

    private void createTopicOn(int nodeId) {
        clients.insist(new Command.Register(TOPIC));
        for (int i = 0; i < cluster.machines.size() && cluster.leaderOf(TOPIC).id != nodeId; i++) {
            clients.insist(new Command.Append(TOPIC, ENTRY));
            clients.insist(new Command.Roll(TOPIC));
        }
    }

    private void limit(Kind kind, Machine machine) {
        switch (kind) {
            case PRODUCER_FILLS_NETWORK, READERS_FILL_NETWORK, READERS_FILL_TWO_LINKS ->
                    cluster.network.limitSending(machine.id, LINK_BYTES_PER_SECOND);
            case PRODUCER_FILLS_DISK, READERS_FILL_DISK -> machine.limitDisk(DISK_BYTES_PER_SECOND);
            case PRODUCER_FILLS_PROCESSOR -> machine.limitProcessor(PROCESSOR);
            case POLLERS_FILL_PROCESSOR,
                    SMALL_APPENDS_FILL_PROCESSOR,
                    SMALL_APPENDS_FILL_TWO_PROCESSORS ->
                    machine.limitProcessor(Limit.ofProcessor(2_000, Long.MAX_VALUE));
        }
    }

    private void liftLimits(Machine machine) {
        cluster.network.limitSending(machine.id, 0);
        machine.limitDisk(0);
        machine.limitProcessor(Limit.NONE);
    }

    /** Starts the steps at even intervals within the ramp. */
    private void start(int count, Runnable step) {
        for (int i = 0; i < count; i++) {
            time.afterMillis(rampMillis * i / count, step);
        }
    }

    /** All appends share a connection to the leader. */
    private void keepAppending() {
        if (isOver) {
            return;
        }
        Machine leader = cluster.leaderOf(TOPIC);
        Clients.Session session =
                sessions.computeIfAbsent(leader.id, id -> clients.connect(leader));
        send(session, new Command.Append(TOPIC, ENTRY))
                .onSuccess(reply -> appended(session, reply));
    }

    private void appended(Clients.Session session, Reply reply) {
        if (reply instanceof Reply.Place) {
            served++;
            keepAppending();
        } else {
            sessions.remove(session.node(), session);
            time.afterMillis(10, this::keepAppending);
        }
    }

    /** The readers start again at the end of the history, which can therefore be short. */
    private void startReaders(Machine machine, int bytes) {
        var first = (Reply.Place) clients.insist(new Command.Append(TOPIC, ENTRY));
        for (int written = ENTRY.length(); written < bytes; written += ENTRY.length()) {
            clients.insist(new Command.Append(TOPIC, ENTRY));
        }
        var read = new Command.Read(TOPIC, first.segment(), first.offset(), bytes);
        start(READERS, () -> keepSending(machine, read));
    }

    private void startPollers(Machine machine) {
        var last = (Reply.Place) clients.insist(new Command.Append(TOPIC, ENTRY));
        var poll = new Command.Read(TOPIC, last.segment(), last.offset() + 1, ENTRY.length());
        start(SMALL_CLIENTS, () -> keepSending(machine, poll));
    }

    private void startSmallAppends(Machine machine) {
        var append = new Command.Append(TOPIC, SMALL_ENTRY);
        start(SMALL_CLIENTS, () -> keepSending(machine, append));
    }

    private void keepSending(Machine machine, Command request) {
        if (isOver) {
            return;
        }
        send(clients.connect(machine), request)
                .onSuccess(
                        reply -> {
                            if (reply instanceof Reply.Batch || reply instanceof Reply.Place) {
                                served++;
                            }
                            keepSending(machine, request);
                        });
    }

    private Future<Reply> send(Clients.Session session, Command command) {
        long sentMillis = time.millis();
        requests++;
        return session.send(command).onSuccess(reply -> waitedMillis += time.millis() - sentMillis);
    }

    private void watchRoles(Kind kind, long millis) {
        long end = time.millis() + millis;
        int leader = cluster.metadataLeader();
        if (time.runUntil(
                () -> !cluster.excluded().isEmpty() || cluster.metadataLeader() != leader,
                millis)) {
            time.fail(
                    "%s: expected no drain and no election, got the excluded nodes %s, and metadata leader %d after %d"
                            .formatted(kind, cluster.excluded(), cluster.metadataLeader(), leader));
            time.runFor(Math.max(0, end - time.millis()));
        }
    }
}
